// The active faults, and a form for each fault. The forms derive from the fault descriptors and the lab's capabilities.
import { capitalize } from "@lenj/base";
import {
  describeCaveats,
  describeCut,
  describeInjected,
  type FaultType,
  faultDescriptors,
  faultTypes,
  formatHits,
  type Parameter,
  parametersIn,
  podTarget,
  scopeOf,
  serviceAccountTarget,
  type TargetScope,
} from "@lenj/faults";
import type { ActiveFault, Capabilities } from "@lenj/lab";
import { useState } from "preact/hooks";
import { clearAction } from "../../model/actions.js";
import { formAction, kebabCase, supportedScopes } from "../../model/fault-form.js";
import { formatDistance } from "../../model/story.js";
import { compareNames } from "../../model/world.js";
import { runAction } from "../../protocol/commands.js";
import { useCluster, useObjects, useSubmit } from "../app/hooks.js";
import { hrefTo, navigate, route } from "../app/router.js";
import { Badge, Empty, Marked, Notice, Page } from "../ui/basics.js";
import { Loading } from "../ui/sources.js";
import { toast } from "../ui/toasts.js";

const scopeTitles = { lab: "Lab", pod: "Pods", "service account": "Service accounts" };
const duration: Parameter = { name: "for", unit: "duration", example: "30s", help: "clear the fault after this time" };

export function Faults() {
  const capabilities = useCluster().capabilities.value;
  const selected = faultTypes.find((type) => type === route.value.params["fault"]) ?? "kill";
  return (
    <Page title="Faults" description="Break a process, a node, the network or a pod, and watch the cluster react.">
      <ActiveFaults />
      <EndedFaults />
      <div class="card fault-picker">
        <nav aria-label="Types of fault">
          {faultTypes.map((type) => (
            <a key={type} href={hrefTo({ params: { fault: type } })} aria-current={type === selected}>
              {type}
            </a>
          ))}
        </nav>
        {capabilities ? <FaultForm key={selected} type={selected} capabilities={capabilities} /> : <Loading />}
      </div>
    </Page>
  );
}

function ActiveFaults() {
  const { status, source } = useCluster();
  const { isBusy, error, submit } = useSubmit();
  const faults = status.value?.faults ?? [];
  return (
    <section class="card stack" aria-label="Active faults">
      <h3>Active faults</h3>
      {faults.length === 0 ? (
        <p class="muted">{status.value ? "No fault is active." : "The lab has not responded."}</p>
      ) : (
        <ul class="entries findings">
          {faults.map((active) => (
            <li key={active.id}>
              <Badge tone="bad">{active.fault.type}</Badge>
              <span>
                <strong>{active.fault.target}</strong> <Marked text={describeInjected(active)} />
                {active.durationMs !== undefined && <span class="muted"> · for {formatDistance(active.durationMs)}</span>}
                <Hits of={active} />
                {active.clearError && `. Cannot clear it: ${active.clearError}`}
              </span>
              <button
                type="button"
                class="button"
                disabled={isBusy}
                title={clearAction(active).command}
                onClick={() => submit(async () => toast((await source.command(runAction, clearAction(active))).text))}
              >
                Clear
              </button>
            </li>
          ))}
        </ul>
      )}
      <Notice tone="bad">{error}</Notice>
    </section>
  );
}

function EndedFaults() {
  const faults = useCluster().status.value?.endedFaults ?? [];
  if (faults.length === 0) return null;
  return (
    <details class="card stack">
      <summary>Faults that have ended</summary>
      <ul class="entries findings ended">
        {faults.toReversed().map((ended) => (
          <li key={`${ended.id} ${ended.injectedAtMs}`}>
            <Badge tone={ended.endReason === "Interrupted" ? "warn" : "muted"}>{ended.fault.type}</Badge>
            <span>
              <strong>{ended.fault.target}</strong> for {formatDistance((ended.endedAtMs ?? 0) - ended.injectedAtMs)}: {ended.endMessage}
              <Hits of={ended} />
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
}

function Hits({ of: { fault, hits, cut, ...caveats } }: { of: ActiveFault }) {
  const effects = [
    ...(hits === undefined ? [] : [`hit ${formatHits(fault.type, hits)}`]),
    ...describeCaveats(caveats),
    ...(cut === undefined ? [] : describeCut(cut)),
  ];
  return effects.length === 0 ? null : <span class="muted"> · {effects.join("; ")}</span>;
}

function FaultForm({ type, capabilities }: { type: FaultType; capabilities: Capabilities }) {
  const { source, pods } = useCluster();
  const { value: accounts = [] } = useObjects({ group: "", kind: "ServiceAccount" });
  const [values, setValues] = useState<Readonly<Record<string, string>>>({});
  const { isBusy, error, submit } = useSubmit();
  const scopes = supportedScopes(type, capabilities);
  const targets: Record<TargetScope, readonly string[]> = {
    lab: capabilities.faults[type] ?? [],
    pod: pods.value
      .filter(({ state }) => state === "ready" || state === "running")
      .map(({ namespace, name }) => podTarget(namespace, name)),
    "service account": accounts.map(({ metadata }) => serviceAccountTarget(metadata?.namespace ?? "", metadata?.name ?? "")),
  };
  // No default: a target that disappears must not be replaced by another one.
  const target = scopes.flatMap((scope) => targets[scope]).find((name) => name === route.value.params["target"]) ?? "";
  const parameters = [
    ...parametersIn(target === "" ? (scopes[0] ?? "lab") : scopeOf(target), type),
    ...(type === "restart" ? [] : [duration]),
  ];
  const action = formAction(type, target || "TARGET", values);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    submit(async () => toast((await source.command(runAction, action)).text, "warn"));
  };
  if (scopes.length === 0)
    return <Empty title={`The ${capabilities.backend} backend cannot inject ${type}`}>{capitalize(faultDescriptors[type].summary)}.</Empty>;
  return (
    <form class="stack" aria-label={type} onSubmit={onSubmit}>
      <h3>{capitalize(faultDescriptors[type].summary)}</h3>
      <div class="fields">
        <label class="field">
          Target
          <select
            name="target"
            required
            value={target}
            onChange={({ currentTarget }) => navigate({ params: { target: currentTarget.value } }, { replace: true })}
          >
            <option value="">Select a target</option>
            {scopes.map((scope) => (
              <optgroup key={scope} label={scopeTitles[scope]}>
                {targets[scope].toSorted(compareNames).map((name) => (
                  <option key={name}>{name}</option>
                ))}
              </optgroup>
            ))}
          </select>
        </label>
        {parameters.map((parameter) => (
          <Field
            key={parameter.name}
            parameter={parameter}
            value={values[parameter.name] ?? ""}
            choices={
              parameter.unit === "host" && scopeOf(target) === "lab" ? targets.lab.filter((host) => host !== target) : parameter.choices
            }
            onChange={(value) => setValues({ ...values, [parameter.name]: value })}
          />
        ))}
      </div>
      <Notice tone="bad">{error}</Notice>
      <div class="row">
        <code class="command-line">{action.command}</code>
        <button type="submit" class="button primary" disabled={isBusy}>
          Inject
        </button>
      </div>
    </form>
  );
}

function Field(props: { parameter: Parameter; choices: readonly string[] | undefined; value: string; onChange: (value: string) => void }) {
  const {
    parameter: { name, unit, help, example, isRequired },
    choices,
    value,
    onChange,
  } = props;
  const title = capitalize(kebabCase(name).replaceAll("-", " ")).replace(/^Cpu$/, "CPU");
  const control = {
    name,
    value,
    id: `parameter-${name}`,
    required: isRequired,
    onInput: ({ target }: Event) => onChange((target as HTMLInputElement).value),
  };
  return (
    <label class="field" for={control.id}>
      {title}
      {isRequired && " (required)"}
      {unit === "flag" || choices ? (
        <select {...control}>
          <option value="">{unit === "flag" ? "No" : "Not set"}</option>
          {choices?.map((choice) => <option key={choice}>{choice}</option>) ?? <option value="true">Yes</option>}
        </select>
      ) : (
        <input {...control} placeholder={example && `such as ${example}`} autocomplete="off" />
      )}
      <small>{capitalize(help)}</small>
    </label>
  );
}
