// Everything behind the health summary.
import type { ObjectRef } from "../../model/object-ref.js";
import { useCluster } from "../app/hooks.js";
import { Badge, Empty, Marked, ObjectLink, Page } from "../ui/basics.js";
import { Missing } from "../ui/sources.js";

/** The worst findings are listed, and the others counted. */
const listedMax = 100;
const severities = { bad: "Problem", warn: "Warning", busy: "In progress", good: "Healthy", muted: "Unknown" };

export function Health() {
  const { findings, isSynced, status, nodes, pods, tree } = useCluster();
  const workloads = tree.value.roots.filter(({ pod, tone }) => pod === undefined && tone !== "muted");
  const known = (states: readonly boolean[]) => (isSynced.value ? states : undefined);
  return (
    <Page title="Health" description="The lab's processes and faults, and the nodes, workloads and pods of all namespaces.">
      <div class="tiles">
        <Tile title="Processes running" states={status.value?.processes.map(({ state }) => state === "running")} />
        <Tile title="Nodes Ready" states={known(nodes.value.map(({ isReady }) => isReady))} />
        <Tile title="Workloads healthy" states={known(workloads.map(({ tone }) => tone === "good"))} />
        <Tile title="Pods Ready" states={known(pods.value.filter(({ state }) => state !== "done").map(({ state }) => state === "ready"))} />
      </div>
      <div class="card">
        {findings.value.length === 0 && <Empty title="Healthy">Everything is in its desired state, and no fault is active.</Empty>}
        <ul class="entries findings">
          {findings.value.slice(0, listedMax).map(({ tone, text, target }) => (
            <li key={`${target?.namespace} ${text}`}>
              <Badge tone={tone}>{severities[tone]}</Badge>
              <span>{target ? <AboutObject text={text} target={target} /> : <Marked text={text} />}</span>
            </li>
          ))}
        </ul>
        {findings.value.length > listedMax && <Empty title={`${findings.value.length - listedMax} more`} />}
      </div>
    </Page>
  );
}

function AboutObject({ text, target }: { text: string; target: ObjectRef }) {
  const start = text.startsWith(`${target.kind} `) ? target.kind.length + 1 : 0;
  return (
    <>
      {text.slice(0, start)}
      <ObjectLink target={target} />
      <Marked text={text.slice(start + target.name.length)} />
      <span class="muted">{target.namespace && ` · ${target.namespace}`} · </span>
      <ObjectLink target={target} tab="why">
        Why?
      </ObjectLink>
    </>
  );
}

function Tile({ title, states }: { title: string; states: readonly boolean[] | undefined }) {
  if (states === undefined)
    return (
      <div class="card usage">
        <span class="muted">{title}</span>
        <Missing />
      </div>
    );
  const good = states.filter(Boolean).length;
  return (
    <div class="card usage" data-tone={good === states.length ? "good" : "warn"}>
      <span class="muted">{title}</span>
      <span>
        <strong>{good}</strong> of {states.length}
      </span>
      <i style={{ "--share": good / states.length || 0 }} />
    </div>
  );
}
