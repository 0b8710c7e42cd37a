// The log of one of a workload's pods.
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { TreeNode } from "../../model/workloads.js";
import type { TabProps } from "../app/extensions.js";
import { useCluster, useObjects } from "../app/hooks.js";
import { Empty } from "../ui/basics.js";
import { Loading } from "../ui/sources.js";
import { LogsTab } from "./containers.js";

const podsOf = (node: TreeNode): TreeNode[] => (node.pod ? [node] : node.children.flatMap(podsOf));

export function WorkloadLogsTab({ object }: TabProps): JSX.Element {
  const pods =
    useCluster()
      .tree.value.byId.get(object.metadata?.uid ?? "")
      ?.children.flatMap(podsOf) ?? [];
  const [chosen, choose] = useState<string>();
  // The pod stays selected while others come and go.
  const shown = useRef<string | undefined>(undefined);
  const pod = [chosen, shown.current].flatMap((name) => pods.filter(({ ref }) => ref.name === name))[0] ?? pods[0];
  shown.current = pod?.ref.name;
  if (pod === undefined) return <Empty title="No pods" />;
  return (
    <>
      <div class="row">
        <select class="grow" aria-label="Pod" value={pod.ref.name} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {pods.map(({ id, ref, status }) => (
            <option key={id} value={ref.name}>
              {ref.name} ({status})
            </option>
          ))}
        </select>
      </div>
      <PodLogs target={pod.ref} />
    </>
  );
}

function PodLogs({ target }: Pick<TabProps, "target">): JSX.Element {
  const { value } = useObjects({ ...target, fields: { "metadata.name": target.name } });
  // The previous pod's object lists the containers meanwhile, so that the filter and the options stay.
  const last = useRef(value?.[0]);
  last.current = value?.[0] ?? last.current;
  return last.current ? <LogsTab object={last.current} target={target} /> : <Loading />;
}
