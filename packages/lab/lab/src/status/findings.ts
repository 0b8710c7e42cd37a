// What was observed about one condition of a lab. Pure.
import { getOrInsert } from "@lenj/base";
import type { Condition } from "../api/control.js";

export interface Finding extends Pick<Condition, "type" | "subject" | "isOptional"> {
  /** Undefined if the condition is met. */
  readonly problem: string | undefined;
  /** The component whose log explains the problem. Default: the subject. */
  readonly culprit?: string;
}

/** One finding for each condition that these API servers were asked about. A problem that only some have is a warning that names them. */
export function mergeFindings(byServer: ReadonlyMap<string, readonly Finding[]>): Finding[] {
  const conditions = new Map<string, [server: string, finding: Finding][]>();
  for (const [server, findings] of byServer)
    for (const finding of findings) getOrInsert(conditions, `${finding.type} ${finding.subject}`, () => []).push([server, finding]);
  return [...conditions.values()].flatMap((all) => {
    const failed = all.filter(([, { problem }]) => problem !== undefined);
    const [, first] = failed[0] ?? all[0] ?? [];
    if (first === undefined || failed.length === 0 || failed.length === all.length) return first ?? [];
    return { ...first, problem: `only through ${failed.map(([server]) => server).join(", ")}: ${first.problem}`, isOptional: true };
  });
}
