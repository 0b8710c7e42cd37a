// What has to hold at every single write, whatever goes wrong meanwhile.
//
// Nobody knows the present: who acts on a state that was true a moment ago does right. So a rule counts with what was true at any moment
// of the last `viewAgeMs`, and a write that no such moment allows breaks it.
import type { Change, Ledger } from "../environment/ledger.js";

export { viewAgeMs } from "../environment/ledger.js";

/** Says what is wrong with a change, or that it holds. Undefined: the rule is not about this change. */
export type Rule = (change: Change, ledger: Ledger) => string | typeof holds | undefined;

export const holds = true;

export const controllers = "kube-controller-manager";
