// Adds with an unknown outcome can hide lost writes: in a counter, one can take the place of another. Pure.
import { groupBy, plural } from "@lenj/base";
import type { Anomaly, Operation } from "@lenj/consistency";
import type { ClientRecord } from "../record.js";
import type { Findings } from "./findings.js";

/** For a history that has no anomalies, or only stale reads that are allowed. */
export function doubtUnknownAdds(
  { name, model }: Pick<ClientRecord, "name" | "model">,
  operations: readonly Operation[],
  anomalies: readonly Anomaly[],
  found: Findings,
): void {
  const unknown = operations.filter(({ f, outcome }) => f === "add" && outcome === "unknown").length;
  if (unknown === 0) return;
  const stale = new Set(anomalies.map(({ operation }) => operation));
  const staleLast = [...groupBy(operations, ({ key }) => key).values()]
    .flatMap((some) => some.findLast(({ f, outcome }) => f === "read" && outcome === "ok") ?? [])
    .find((read) => stale.has(read));
  if (model === "counter" && stale.size > 0)
    found.inconclusive.push(
      `the stale reads of client ${name} may show lost writes, which its ${plural(unknown, "add")} with an unknown outcome could hide. Use the model \`set\`.`,
    );
  else if (model === "counter")
    found.notChecked.push(
      `whether ${plural(unknown, "add")} of client ${name} with an unknown outcome made up for lost ones (the model \`set\` can tell)`,
    );
  else if (staleLast !== undefined)
    found.notChecked.push(`why the last read of client ${name} misses an unacknowledged element that was read before`);
}
