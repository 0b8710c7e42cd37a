// Checks a client's history against the model of its data store. Keys are independent, so each is checked on its own.
import { groupBy } from "@lenj/base";
import { checkCounter } from "./counter.js";
import { type Anomaly, isCompletedRead } from "./finding.js";
import { formatValue, type History, type Model, type Operation } from "./history.js";
import { checkRegister } from "./register/register.js";
import type { SearchLimits } from "./register/search.js";
import { checkSet } from "./set.js";

export { findDivergence } from "./divergence.js";
export type { Anomaly } from "./finding.js";
export {
  createHistoryReader,
  formatOperation,
  formatValue,
  type History,
  type Model,
  models,
  type Operation,
  parseHistory,
} from "./history.js";
export type { SearchLimits };
export { checkRegister };

export interface CheckResult {
  /** In the order of their operations. Each is certain, even if the result is also inconclusive. */
  readonly anomalies: readonly Anomaly[];
  /** The history is linearizable if this and `anomalies` are empty. */
  readonly inconclusive: readonly string[];
}

const statesMaxDefault = 3_000_000;
const checkers = { register: checkRegister, set: checkSet, counter: checkCounter };

export function checkConsistency({ operations, problem }: History, model: Model, limits: Partial<SearchLimits> = {}): CheckResult {
  const { statesMax = statesMaxDefault, isTimeUp = () => false } = limits;
  const keys = [...groupBy(operations, ({ key }) => key)];
  const findings = keys.map(([key, some]) => ({ key, ...checkers[model](some, { statesMax, isTimeUp }) }));
  const isChecked = keys.some(([, some]) => hasEvidence(some));
  // The checkers of sets and counters report unread writes themselves.
  const unread = model === "register" ? keys.filter(([, some]) => some.some(isAcknowledgedWrite) && !hasEvidence(some)) : [];
  const about = (key: string, text: string): string => (key === "" ? text : `key ${formatValue(key)}: ${text}`);
  return {
    anomalies: findings
      .flatMap(({ key, anomalies }) => anomalies.map((anomaly) => ({ ...anomaly, text: about(key, anomaly.text) })))
      .sort((a, b) => a.operation.completed - b.operation.completed),
    inconclusive: [
      ...(problem === undefined ? [] : [`the history is unreadable from ${problem}`]),
      ...(isChecked
        ? unread.map(([key]) => about(key, "no read follows an acknowledged write"))
        : ["no read followed an acknowledged write, so nothing was checked"]),
      ...findings.flatMap(({ key, inconclusive }) => (inconclusive === undefined ? [] : [about(key, inconclusive)])),
    ],
  };
}

function hasEvidence(operations: readonly Operation[]): boolean {
  const readAt = operations.findLast((one) => isCompletedRead(one) || (one.f === "cas" && one.outcome === "ok"))?.invoked ?? 0;
  return operations.some((one) => isAcknowledgedWrite(one) && one.completed < readAt);
}

const isAcknowledgedWrite = ({ f, outcome }: Operation): boolean => f !== "read" && outcome === "ok";
