// Says in the status of each FlowSchema whether its priority level exists.
// Source: k8s.io/apiserver pkg/util/flowcontrol/apf_controller.go.

import { formatTime } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import type { ObjectChanger } from "../../admission/ports.js";
import type { ObjectReader } from "../../auth/ports.js";
import type { FlowSchema } from "./classify.js";

const group = "flowcontrol.apiserver.k8s.io";
const schemas = { group, resource: "flowschemas" };
const levels = { group, resource: "prioritylevelconfigurations" };

/** Call it when the caches are synced: before that, every level is missing. Returns the function that ends it. */
export function reportDangling({ reader, changer, clock }: { reader: ObjectReader; changer: ObjectChanger; clock: Clock }): () => void {
  const check = (schema: FlowSchema): void => {
    const level = schema.spec?.priorityLevelConfiguration?.name ?? "";
    const isThere = reader.get(levels, undefined, level) !== undefined;
    const status = isThere ? "False" : "True";
    const isSaid = ({ status: said }: FlowSchema): boolean => said?.conditions?.find(({ type }) => type === "Dangling")?.status === status;
    if (isSaid(schema)) return;
    const condition: flowcontrolv1.FlowSchemaCondition = {
      type: "Dangling",
      status,
      reason: isThere ? "Found" : "NotFound",
      lastTransitionTime: formatTime(clock.wallMs()),
      message: `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)} ${isThere ? "and it exists" : "but there is no such object"}`,
    };
    changer
      .change<FlowSchema>(schemas, "", schema.metadata?.name ?? "", (stored) => {
        if (isSaid(stored)) return stored;
        const others = (stored.status?.conditions ?? []).filter(({ type }) => type !== "Dangling");
        return { ...stored, status: { ...stored.status, conditions: [...others, condition] } };
      })
      .catch(() => {
        // Gone meanwhile, or the store does not answer: the next change of either object brings it up again.
      });
  };
  const stops = [
    reader.observe<FlowSchema>(schemas, (_, after) => after && check(after)),
    reader.observe(levels, (before, after) => {
      if (before === undefined || after === undefined) for (const schema of reader.list<FlowSchema>(schemas)) check(schema);
    }),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
