// API faults as an api-server receives them.
import { type ApiFaultParameters, apiFaultDescriptors } from "./api.js";
import { InvalidFaultError, toFault } from "./descriptors.js";
import type { Fault } from "./fault.js";
import { parseServiceAccountTarget, scopeOf } from "./targets.js";

export type ApiFault = Fault<keyof ApiFaultParameters>;

export interface ApiFaultRule {
  readonly fault: ApiFault;
  /** For stale-read: the store's revision at the injection. */
  readonly revision?: number;
}

export interface ApiFaultSet {
  /** Grows with each change. */
  readonly generation: number;
  readonly rules: readonly ApiFaultRule[];
}

export const apiFaultsPath = "/debug/api-faults";
export const apiFaultTypes = Object.keys(apiFaultDescriptors) as readonly ApiFault["type"][];

export const isApiFault = (fault: Fault): fault is ApiFault =>
  fault.type in apiFaultDescriptors && scopeOf(fault.target) === "service account";

export const ruleOf = (fault: ApiFault, revision: number): ApiFaultRule => (fault.type === "stale-read" ? { fault, revision } : { fault });

/** The user name of the service account that a target names. */
export function serviceAccountUser(target: string): string {
  const account = parseServiceAccountTarget(target);
  if (account === undefined) throw new InvalidFaultError(`${JSON.stringify(target)} must have the form serviceaccount/[NAMESPACE/]NAME`);
  return `system:serviceaccount:${account.namespace}:${account.name}`;
}

/** Throws Error. */
export function parseApiFaultSet(text: string): ApiFaultSet {
  const { generation = 0, rules = [] } = JSON.parse(text) as Partial<ApiFaultSet>;
  for (const { fault } of rules)
    if (!isApiFault(toFault(fault))) throw new InvalidFaultError(`${fault.type} on ${fault.target} is not an API fault`);
  return { generation, rules };
}
