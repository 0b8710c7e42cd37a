export { type Amounts, addAmounts, formatAmounts, parseAmounts, pickAmounts } from "../resources/amounts.js";
export { sumContainers } from "../resources/pod-amounts.js";
export { isInQuota, type QuotaRules, type QuotaWrite, quotaRulesOf, usageInQuota } from "./usage.js";
