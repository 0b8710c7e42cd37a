export { formatFullSync, formatIncrement, planRules, type RuleSet } from "./rule-plan.js";
export { observeServicePorts } from "./service-map.js";
