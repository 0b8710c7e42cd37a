// The actions for the selected card or pod, each with its command, and the steps of a write or a pod.
import { messageOf } from "@lenj/base";
import { useEffect, useState } from "preact/hooks";
import { type Action, actionsOn } from "../../model/actions.js";
import { demonstrations } from "../../model/demonstrations.js";
import { type LifeStep, lifeOfPod, lifeOfWrite } from "../../model/lives.js";
import { nodeRef, podRef } from "../../model/object-ref.js";
import { formatDistance } from "../../model/story.js";
import { followWrite, runAction } from "../../protocol/commands.js";
import { useCluster } from "../app/hooks.js";
import { hrefToView } from "../app/router.js";
import { IconButton, Notice, ObjectLink } from "../ui/basics.js";
import { toast } from "../ui/toasts.js";
import { Pods } from "./pods.js";
import type { Selection } from "./selection.js";

/** A write takes milliseconds, so it is replayed slowly. */
const stepMs = 1_100;

type Props = { readonly selection: Selection };

export function Panel({ selection }: Props) {
  const { host, pod, write } = selection.choice.value;
  const title = host ?? pod?.name ?? (write && "The life of a write");
  return (
    <section id="panel" class="stack" aria-label="Actions" data-selected={title && ""}>
      <div class="dialog-head">
        <h2>{title ?? "Try it"}</h2>
        {title && <IconButton icon="close" label="Clear the selection (Esc)" onClick={() => selection.choose({})} />}
      </div>
      {host && <HostPanel host={host} selection={selection} />}
      {pod && <PodPanel namespace={pod.namespace} name={pod.name} selection={selection} />}
      {write && <WriteReplay key={write} steps={write} selection={selection} />}
      {!title && <p class="muted">Select a card or a pod, or start with one of these.</p>}
      {!host && !pod && <Demonstrations selection={selection} />}
      <small class="key-help">Arrow keys move between cards, Enter selects, and number keys run the actions.</small>
    </section>
  );
}

function Demonstrations({ selection }: Props) {
  const { status, nodes, tree } = useCluster();
  return <Actions actions={status.value ? demonstrations(status.value, nodes.value.length, tree.value.roots) : []} selection={selection} />;
}

function HostPanel({ host, selection }: Props & { host: string }) {
  const { status, nodes, pods } = useCluster();
  const node = nodes.value.find(({ name }) => name === host);
  const lastExit = status.value?.processes.find(({ name }) => name === host)?.lastExit;
  const own = pods.value.filter((pod) => pod.node === host);
  return (
    <>
      <div class="row panel-links">
        {node && <ObjectLink target={nodeRef(host)}>Details</ObjectLink>}
        {!node?.isFake && <a href={hrefToView("faults", { fault: "delay", target: host })}>More faults</a>}
      </div>
      {node?.isFake && <p class="muted">This is a fake node. Its pods run no containers.</p>}
      {lastExit && <p class="muted">Last exit: {lastExit}</p>}
      <Actions actions={status.value ? actionsOn(host, status.value) : []} selection={selection} />
      {own.length > 0 && <h3>Pods</h3>}
      <Pods pods={own} isNamed selection={selection} />
    </>
  );
}

function PodPanel({ namespace, name, selection }: Props & { namespace: string; name: string }) {
  const pod = useCluster().pods.value.find((one) => one.namespace === namespace && one.name === name);
  if (pod === undefined) return <p class="muted">There is no such pod in {namespace} now.</p>;
  const steps = lifeOfPod(pod);
  const remove: Action = {
    label: "Delete the pod",
    command: `kubectl delete pod ${name} -n ${namespace}`,
    path: "/pod/delete",
    parameters: { namespace, name },
  };
  return (
    <>
      <p class="muted">
        Pod in {namespace} · {pod.status}
      </p>
      <div class="row panel-links">
        {["Summary", "Why", "Logs", "Terminal"].map((title) => (
          <ObjectLink key={title} target={podRef(pod)} tab={title.toLowerCase()}>
            {title}
          </ObjectLink>
        ))}
      </div>
      <Notice tone="bad">{pod.trouble}</Notice>
      <Steps
        steps={steps}
        current={pod.state === "done" ? steps.length : steps.findLastIndex(({ atMs }) => atMs !== undefined) + 1}
        selection={selection}
      />
      <Actions actions={[remove]} selection={selection} />
    </>
  );
}

function WriteReplay({ steps, selection }: Props & { steps: readonly LifeStep[] }) {
  const [current, setCurrent] = useState(0);
  useEffect(() => {
    const timer = setTimeout(() => setCurrent(Math.min(steps.length, current + 1)), stepMs);
    return () => clearTimeout(timer);
  }, [current, steps]);
  return <Steps steps={steps} current={current} selection={selection} />;
}

/** Highlights the cards of the current step and of the one before it. */
function Steps({ steps, current, selection }: Props & { steps: readonly LifeStep[]; current: number }) {
  const lit = current < steps.length ? [steps[current - 1], steps[current]].flatMap((step) => step?.who ?? []).join() : "";
  useEffect(() => {
    selection.lit.value = lit.split(",");
    return () => (selection.lit.value = []);
  }, [lit, selection]);
  return (
    <ol class="life">
      {steps.map(({ text, atMs }, index) => (
        <li key={text} aria-current={index === current && "step"} data-done={index < current || undefined}>
          <span>{text}</span> <small>{atMs !== undefined && formatDistance(atMs)}</small>
        </li>
      ))}
    </ol>
  );
}

function Actions({ actions, selection }: Props & { actions: readonly Action[] }) {
  const { source, status } = useCluster();
  const [running, setRunning] = useState<readonly string[]>([]);
  const execute = async ({ path, parameters }: Action): Promise<void> => {
    if (path === "/write") {
      const apiserver = status.value?.processes.find(({ kind }) => kind === "apiserver")?.name ?? "";
      return selection.choose({ write: lifeOfWrite(await source.command(followWrite, {}), apiserver) });
    }
    const { text, pod } = await source.command(runAction, { path, parameters });
    if (pod !== undefined) selection.choose({ pod: { namespace: "default", name: pod } });
    toast(text, path === "/inject" ? "warn" : "good");
  };
  const run = async (action: Action): Promise<void> => {
    if (running.includes(action.command)) return;
    setRunning([...running, action.command]);
    await execute(action).catch((error: unknown) => toast(messageOf(error), "bad"));
    setRunning((commands) => commands.filter((command) => command !== action.command));
  };
  return (
    <div class="action-list">
      {actions.map((action, index) => (
        <button
          key={action.label}
          type="button"
          class="action"
          aria-disabled={running.includes(action.command)}
          onClick={() => void run(action)}
        >
          <kbd>{index < 9 && index + 1}</kbd>
          <span>{action.label}</span>
          <code>{action.command.split(" ").map((word) => [<span key={word}>{word}</span>, " "])}</code>
        </button>
      ))}
    </div>
  );
}
