// The chain of causes that `lenj why` prints.
import { type Explanation, explainObject } from "../../protocol/reads.js";
import type { TabProps } from "../app/extensions.js";
import { useQuery } from "../app/hooks.js";
import { Age, Marked, Notice } from "../ui/basics.js";
import { formatTime, Loading } from "../ui/sources.js";

export function WhyTab({ object, target }: TabProps) {
  const { value, loadedMs, reload } = useQuery(explainObject, target, object.metadata?.resourceVersion);
  return (
    <>
      <div class="row">
        <span class="muted grow">From the object's state down to its causes{value && `, as of ${formatTime(loadedMs)}`}</span>
        <button type="button" class="button" onClick={reload}>
          Refresh
        </button>
      </div>
      {value ? <Causes causes={[value]} /> : <Loading />}
      {value?.notChecked && <p class="muted">Not checked: {value.notChecked}</p>}
    </>
  );
}

const Causes = ({ causes }: { causes: readonly Explanation[] }) => (
  <ul class="why">
    {causes.map(({ text, since, logLines, remedies, causes: deeper }) => (
      <li key={text}>
        <p>
          <Marked text={text} />
          {since && (
            <span class="muted">
              {" "}
              · for <Age sinceMs={Date.parse(since)} />
            </span>
          )}
        </p>
        {logLines.length > 0 && <pre class="output">{logLines.join("\n")}</pre>}
        {deeper.length > 0 && <Causes causes={deeper} />}
        {remedies?.map((remedy) => (
          <Notice key={remedy} tone="busy">
            <Marked text={remedy} />
          </Notice>
        ))}
      </li>
    ))}
  </ul>
);
