// The words that name faults in an experiment file: `delay: node-1` with `latency: 100ms`.
import { faultDescriptors, faultTypes, parametersOf, toFault } from "./descriptors.js";
import type { Fault, FaultType } from "./fault.js";
import type { FieldParameter } from "./parameter.js";

export interface Spelling {
  /** The key whose value is the target. */
  readonly name: string;
  /** More than one only for a deprecated spelling that combines faults. */
  readonly types: readonly FaultType[];
  readonly parameters: readonly FieldParameter[];
  /** At least one parameter must be given. */
  readonly needsParameter: boolean;
}

export function spellingOf(type: FaultType): Spelling {
  return { name: type, types: [type], parameters: parametersOf(type), needsParameter: faultDescriptors[type].needsParameter === true };
}

export const spellings: readonly Spelling[] = faultTypes.map(spellingOf);

/** The faults that a spelling means. `values` has the parameters by their `field`. Throws InvalidFaultError. */
export function faultsOf({ types }: Spelling, target: string, values: Readonly<Record<string, unknown>>): Fault[] {
  return types.flatMap((type) => {
    const given = parametersOf(type).flatMap(({ field }) => (values[field] === undefined ? [] : [[field, values[field]]]));
    return types.length > 1 && given.length === 0 ? [] : [toFault({ type, target, ...Object.fromEntries(given) })];
  });
}
