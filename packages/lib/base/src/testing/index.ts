export { ManualClock } from "../time/manual-clock.js";
export { eventually } from "./eventually.js";
export { freePort } from "./free-port.js";
export { type GoldenCase, readGoldenCases } from "./golden.js";
export { describeNeeding, itNeeding, labNeeds, type Need, type Requirement, unmetNeeds } from "./needs.js";
export { temporaryDirectory } from "./temporary-directory.js";
