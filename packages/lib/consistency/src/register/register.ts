// Checks a register with read, write and compare-and-swap.
import type { Findings } from "../finding.js";
import { formatOperation, type Operation } from "../history.js";
import { toAccesses } from "./access.js";
import { findOutdated } from "./outdated.js";
import { Search, type SearchLimits } from "./search.js";

export function checkRegister(operations: readonly Operation[], limits: SearchLimits): Findings {
  const accesses = toAccesses(operations);
  const anomalies = findOutdated(accesses);
  if (anomalies.length > 0) return { anomalies };
  const result = new Search(accesses).run(limits);
  if (result === "linearizable") return { anomalies };
  if (typeof result === "string")
    return { anomalies, inconclusive: `the search ran ${result}; write unique values, or use more keys or fewer processes` };
  const { operation } = result.impossible;
  const text = `no order explains the operations up to ${formatOperation(operation)}`;
  return { anomalies: [{ kind: "not linearizable", text, operation, witnesses: [] }] };
}
