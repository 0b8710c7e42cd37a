// The exports that also run in a browser. index.ts adds those that need Node.js.
export {
  boolFlag,
  durationFlag,
  type FlagSpec,
  type FlagSpecs,
  type FlagValues,
  floatFlag,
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
export { HealthChecks, type HealthEndpoint } from "./health-checks.js";
export { nftElementsMax } from "./nft-stages.js";
