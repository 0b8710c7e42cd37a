// Names that earlier releases used. They keep working, and are left out of help and docs.
import { parametersIn } from "./descriptors.js";
import type { FaultType } from "./fault.js";
import { type Spelling, spellingOf } from "./spelling.js";

/** `names`: the released name of each parameter that has another one now, by its field. */
function alias(name: string, types: readonly FaultType[], names: Readonly<Record<string, string>> = {}): Spelling {
  const isCombined = types.length > 1;
  const parameters = types
    .flatMap((type) => parametersIn("lab", type))
    .map(({ isRequired, ...parameter }) => ({
      ...parameter,
      name: names[parameter.field] ?? parameter.name,
      ...(isRequired && !isCombined && { isRequired }),
    }));
  return { name, types, parameters, needsParameter: isCombined || types.some((type) => spellingOf(type).needsParameter) };
}

/**
 * @deprecated Use `spellings`. Look for these keys first: beside `slow` or `disk`, the keys `delay` and `loss` are parameters, not faults.
 */
export const deprecatedSpellings: readonly Spelling[] = [
  alias("powerOff", ["power-off"]),
  alias("cut", ["partition"]),
  alias("slow", ["delay", "loss", "bandwidth"], { delayMs: "delay", lossPercent: "loss" }),
  alias("disk", ["io-fault"], { delayMs: "delay" }),
  alias("press", ["stress"]),
  alias("skew", ["clock-skew"], { skewMs: "by" }),
  alias("refuse", ["throttle"]),
];
