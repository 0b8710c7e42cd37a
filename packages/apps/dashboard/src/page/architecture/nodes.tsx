// The cards of the nodes, with their pods and processes.
import { groupBy } from "@lenj/base";
import type { LabStatus } from "@lenj/lab";
import { useComputed } from "@preact/signals";
import { nodeStatusOf } from "../../model/world.js";
import { useCluster } from "../app/hooks.js";
import { Card } from "./card.js";
import { Pods } from "./pods.js";
import type { Selection } from "./selection.js";

/** With more nodes the cards are small. With more pods on a node, pods are squares whose names are tooltips. */
const largeCardsMax = 9;
const namedPodsMax = 16;

export function NodeCards({ status, selection }: { status: LabStatus; selection: Selection }) {
  const { nodes, pods } = useCluster();
  const podsByNode = useComputed(() => groupBy(pods.value, ({ node }) => node)).value;
  // Until the API server has responded, only the lab knows the nodes.
  const known = nodes.value.length > 0 ? nodes.value : status.nodes.map(({ name, ready }) => ({ name, isReady: ready }));
  const isDense = known.length > largeCardsMax;
  return (
    <div class="node-cards" data-dense={isDense || undefined}>
      {known.map((node) => {
        const { tone, text } = nodeStatusOf(node, status);
        const own = podsByNode.get(node.name) ?? [];
        const processes = status.processes.filter(
          ({ name, state }) => name.startsWith(`${node.name}/`) && (!isDense || state !== "running"),
        );
        return (
          <Card
            key={node.name}
            name={node.name}
            type="node"
            tone={tone}
            badge={isDense && tone === "good" ? undefined : text}
            selection={selection}
          >
            <Pods pods={own} isNamed={!isDense && own.length <= namedPodsMax} selection={selection} />
            <small class="node-processes">
              {processes.map(({ name, state }) => (
                <span key={name} title={state} data-down={state !== "running" || undefined}>
                  {name.split("/")[1]}
                </span>
              ))}
            </small>
          </Card>
        );
      })}
    </div>
  );
}
