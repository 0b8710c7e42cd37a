export { type Amounts, addAmounts, formatAmounts, parseAmounts, pickAmounts } from "../resources/amounts.js";
export { sumContainers } from "../resources/pod-amounts.js";
export type { QuotaRules, QuotaWrite } from "./rules.js";
export { isInQuota, quotaRulesOf, usageInQuota } from "./usage.js";
