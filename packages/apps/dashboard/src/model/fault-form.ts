// From the values of the fault form to the action and its command line. Pure.
import { type FaultType, parametersIn, scopeOf, scopesOf, type TargetScope } from "@lenj/faults";
import type { Capabilities } from "@lenj/lab";
import { type Action, faultAction } from "./actions.js";

export function supportedScopes(type: FaultType, { faults, podFaults, serviceAccountFaults }: Capabilities): TargetScope[] {
  const isSupported = {
    lab: (faults[type] ?? []).length > 0,
    pod: podFaults?.includes(type),
    "service account": serviceAccountFaults?.includes(type),
  };
  return scopesOf(type).filter((scope) => isSupported[scope]);
}

/** `values` has the parameters by name, and the duration as "for". Empty values, and those of other kinds of target, are left out. */
export function formAction(type: FaultType, target: string, values: Readonly<Record<string, string>>): Action {
  const given = [...parametersIn(scopeOf(target), type), { name: "for", unit: "duration", isPositional: false }]
    .map((parameter) => ({ ...parameter, value: values[parameter.name]?.trim() ?? "" }))
    .filter(({ value }) => value !== "");
  const words = given.map(({ name, unit, isPositional, value }) => {
    if (isPositional) return quote(value);
    return unit === "flag" ? `--${kebabCase(name)}` : `--${kebabCase(name)} ${quote(value)}`;
  });
  return faultAction("Inject", type, target, Object.fromEntries(given.map(({ name, value }) => [name, value])), words.join(" "));
}

export const kebabCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

const quote = (word: string): string => (/^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
