// The selected object: its actions and tabs.
import type { KubeObject } from "@lenj/client";
import { podTarget } from "@lenj/faults";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { live } from "../../model/freshness.js";
import { formatKind, type ObjectRef, refOf } from "../../model/object-ref.js";
import { rollingKinds } from "../../model/rollout.js";
import type { DetailTab } from "../app/extensions.js";
import { useCluster, useObjects, useShortcuts } from "../app/hooks.js";
import { hrefToView, navigate, route } from "../app/router.js";
import { useFreshness } from "../app/sources.js";
import { Badge, ErrorBoundary, IconButton, RevisionBadge, TerminatingBadge } from "../ui/basics.js";
import { Loading, Sources } from "../ui/sources.js";
import { Tabs } from "../ui/tabs.js";
import { DeleteDialog, ScaleDialog } from "./dialogs.js";
import { hasDraft } from "./drafts.js";
import { RestartDialog, RollbackDialog } from "./rollout.js";
import { YamlTab } from "./yaml.js";

const close = (): void => navigate({ params: { object: undefined, tab: undefined } });

type Props = { readonly target: ObjectRef; readonly tabs: readonly DetailTab[] };

export function ObjectDetail({ target, tabs }: Props) {
  const { kinds } = useCluster();
  const pane = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    pane.current?.focus();
    // By then the view is visible again.
    return () => queueMicrotask(() => document.activeElement === document.body && opener?.focus());
  }, []);
  useShortcuts(({ key }) => key === "Escape" && close());
  return (
    <section ref={pane} class="object-detail" aria-label="Selected object" tabIndex={-1}>
      <div class="dialog-head">
        <div>
          <p class="muted">
            {kinds.value?.find(({ group, resource }) => group === target.group && resource === target.kind)?.kind ?? target.kind}
            {target.namespace && ` in ${target.namespace}`}
          </p>
          <h2>{target.name}</h2>
        </div>
        <IconButton icon="close" label="Close (Esc)" onClick={close} />
      </div>
      <Sources>
        <Details target={target} tabs={tabs} />
      </Sources>
    </section>
  );
}

function Details({ target, tabs }: Props) {
  const { value: found, freshness } = useObjects({ ...target, fields: { "metadata.name": target.name } });
  const last = useRef<KubeObject | undefined>(undefined);
  const object = (last.current = found?.[0] ?? last.current);
  const isGone = found?.length === 0;
  const reason = object ? "This object was deleted. This is its last known state." : "This object does not exist.";
  useFreshness(isGone ? { state: "gone", reason } : live);
  const available = tabs.filter(({ appliesTo }) => object && (appliesTo?.(object) ?? true));
  const tab = available.find(({ id }) => id === route.value.params["tab"]) ?? available[0];
  return (
    <>
      {object && !isGone && <Actions key={object.metadata?.uid} object={object} />}
      {object && tab && (
        <Tabs label="Details" tabs={available} selected={tab.id} onSelect={(id) => navigate({ params: { tab: id } }, { replace: true })}>
          <ErrorBoundary key={object.metadata?.uid}>
            <Sources>
              <tab.component object={object} target={refOf(object)} />
            </Sources>
          </ErrorBoundary>
        </Tabs>
      )}
      {!object && freshness.state !== "loading" && hasDraft(target) && (
        <div class="tab-panel">
          <YamlTab object={{}} target={target} />
        </div>
      )}
      {!found && <Loading />}
    </>
  );
}

function Actions({ object }: { object: KubeObject }) {
  const { tree, kinds } = useCluster();
  const [dialog, setDialog] = useState<"scale" | "restart" | "rollback" | "delete">();
  const target = refOf(object);
  const node = tree.value.byId.get(object.metadata?.uid ?? "");
  const isScalable = kinds.value?.some((kind) => formatKind(kind) === formatKind(target) && kind.subresources.includes("scale"));
  const props = { object, target, onClose: () => setDialog(undefined) };
  return (
    <div class="row">
      <span class="row grow">
        {node?.status ? <Badge tone={node.tone}>{node.status}</Badge> : <TerminatingBadge object={object} />}
        {node?.ready && (
          <span class="muted">
            {node.ready} {target.kind === "Job" ? "complete" : "ready"}
          </span>
        )}
        <RevisionBadge revision={node?.revision} />
      </span>
      {node?.pod && (
        <a class="button" href={hrefToView("faults", { target: podTarget(node.pod.namespace, node.pod.name) })}>
          Inject a fault
        </a>
      )}
      {isScalable && (
        <button type="button" class="button" onClick={() => setDialog("scale")}>
          Scale
        </button>
      )}
      {rollingKinds.includes(formatKind(target)) && (
        <>
          <button type="button" class="button" onClick={() => setDialog("restart")}>
            Restart
          </button>
          <button type="button" class="button" onClick={() => setDialog("rollback")}>
            Roll back
          </button>
        </>
      )}
      <button type="button" class="button danger" onClick={() => setDialog("delete")}>
        Delete
      </button>
      {dialog === "scale" && <ScaleDialog {...props} />}
      {dialog === "restart" && <RestartDialog {...props} />}
      {dialog === "rollback" && <RollbackDialog {...props} />}
      {dialog === "delete" && <DeleteDialog {...props} />}
    </div>
  );
}
