// One write with its causes and its effects.
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { actionOf, actorOf, isByUser, type Write, type WriteGraph } from "../../model/insight/write-graph.js";
import { filter, hrefTo, navigate } from "../app/router.js";
import { Age, Badge, Name, ObjectLink } from "../ui/basics.js";
import { formatOffset } from "./journal.js";

const rowsPerPage = 200;

export const WriteLink = ({ revision }: { readonly revision: number }): JSX.Element => (
  <a class="write-link" href={hrefTo({ view: "writes", params: { write: String(revision), object: undefined, tab: undefined } })}>
    #{revision}
  </a>
);

export const WrittenObject = ({ write }: { readonly write: Write }): JSX.Element => (
  <ObjectLink target={write}>
    <span class="muted">{write.kind} </span>
    <Name text={write.name} />
  </ObjectLink>
);

export function Action({ write }: { readonly write: Write }): JSX.Element {
  const action = actionOf(write);
  const tone = /delet|evict/.test(action) ? "warn" : action === "create" ? "good" : write.subresource === "status" ? "muted" : "busy";
  return <Badge tone={tone}>{action}</Badge>;
}

export function Causes({ write }: { readonly write: Write }): JSX.Element {
  if (write.causes.length === 0) return <span class="muted">{isByUser(write) ? "user request" : "cause unknown"}</span>;
  return (
    <span>
      caused by{" "}
      {write.causes.map((revision) => (
        <WriteLink key={revision} revision={revision} />
      ))}
    </span>
  );
}

/** Without `origin`, the time is an age. */
export function WriteSummary({ write, origin }: { readonly write: Write; readonly origin?: Write }): JSX.Element {
  const { revision, because, timeMs } = write;
  return (
    <>
      <div class="write-head">
        <WriteLink revision={revision} /> <Action write={write} /> <WrittenObject write={write} />{" "}
        <span class="write-time muted">
          {origin === undefined || origin === write ? (
            <>
              <Age sinceMs={timeMs} /> ago
            </>
          ) : (
            formatOffset(timeMs - origin.timeMs)
          )}
        </span>
      </div>
      <div class="write-reason muted">
        <b>{actorOf(write)}</b>
        {because && `: ${because}`} · <Causes write={write} />
      </div>
    </>
  );
}

export function WriteChain({ graph, write }: { readonly graph: WriteGraph; readonly write: Write }): JSX.Element {
  const [limit, setLimit] = useState(rowsPerPage);
  const [firstFilter] = useState(() => filter.value);
  const isSearching = filter.value !== firstFilter;
  // A chain is always complete, so a new search returns to the list.
  useEffect(() => {
    if (isSearching) navigate({ params: { write: undefined } });
  }, [isSearching]);
  const ancestors = graph.ancestorsOf(write);
  const effects = graph.effectsOf(write);
  const shown = effects.slice(0, limit);
  const more = (
    <button type="button" class="button" onClick={() => setLimit(limit + rowsPerPage)}>
      Show more
    </button>
  );
  return (
    <>
      <section class="card" aria-label="Causes">
        <h3>Causes ({ancestors.length})</h3>
        {ancestors.length === 0 && (
          <p class="muted">
            {isByUser(write)
              ? `The user ${write.user} sent this request, so the chain starts here.`
              : "The cause is unknown. A timer, a restart or something on a node triggered this write, or its sender does not report causes."}
          </p>
        )}
        <ol class="writes">
          {ancestors.slice(0, limit).map((revision) => {
            const cause = graph.get(revision);
            return (
              <li key={revision}>
                {cause === undefined ? `#${revision} is not in the journal.` : <WriteSummary write={cause} origin={write} />}
              </li>
            );
          })}
        </ol>
        {ancestors.length > limit && more}
      </section>
      <section class="card" aria-label="Effects">
        <h3>This write and its effects ({effects.length - 1})</h3>
        <ol class="writes write-tree" style={{ "--depth-max": Math.max(1, ...shown.map(({ depth }) => depth)) }}>
          {shown.map((effect) => (
            <li key={effect.write.revision} style={{ "--depth": effect.depth }}>
              <WriteSummary write={effect.write} origin={write} />
            </li>
          ))}
        </ol>
        {effects.length > limit && more}
      </section>
    </>
  );
}
