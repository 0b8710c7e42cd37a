// Reads the result of one store from the JSON report of an experiment that it shared with others.

export interface Report {
  readonly clients?: readonly { readonly name: string; readonly consistency: string; readonly lostWrites: readonly unknown[] }[];
  readonly violations: readonly { readonly text: string }[];
  readonly inconclusive: readonly string[];
  readonly notChecked: readonly string[];
}

export const alarms = ["lost writes", "did not start again", "other alarm"] as const;
export type Result = (typeof alarms)[number] | "no alarm" | "INCONCLUSIVE" | "ERROR";

/** A finding that names no store is a doubt about all of them. */
export function resultOf(name: string, { clients = [], violations, inconclusive, notChecked }: Report): Result {
  const client = clients.find((one) => one.name === name);
  if (client === undefined) return "ERROR";
  if (client.lostWrites.length > 0) return "lost writes";
  const own = violations.filter(({ text }) => text.includes(name));
  if (own.some(({ text }) => text.includes(`no operation of client ${name} has succeeded`))) return "did not start again";
  if (own.length > 0) return "other alarm";
  const spared = notChecked.filter((text) => text.includes("loss of unsynced writes") && !text.includes("keepCache"));
  const doubts = [...inconclusive, ...spared, ...violations.map(({ text }) => text)];
  const isDoubted = doubts.some((text) => text.includes(name) || !clients.some((one) => text.includes(one.name)));
  return isDoubted || client.consistency !== "linearizable" ? "INCONCLUSIVE" : "no alarm";
}

/** Whether the store had not recovered when the run ended. */
export const isUnhealthy = (name: string, { violations, inconclusive }: Report): boolean =>
  [...violations.map(({ text }) => text), ...inconclusive].some((text) => text.includes("not healthy") && text.includes(name));
