// The exports that also run in a browser. index.ts adds those that need Node.js.
export {
  boolFlag,
  durationFlag,
  type FlagSpec,
  type FlagSpecs,
  type FlagValues,
  floatFlag,
  formatDuration,
  formatUsage,
  intFlag,
  listFlag,
  mapFlag,
  type ParsedFlags,
  parseBindAddress,
  parseDuration,
  parseFlags,
  stringFlag,
} from "./flags.js";
export { type HealthCheck, HealthChecks, type HealthEndpoint, type HealthReport } from "./health-checks.js";
export { nftElementsMax } from "./nft-stages.js";
