// Holds every write and every answer against the rules.
import { Violation } from "../../kernel/violation.js";
import type { Environment, Write } from "../environment/environment.js";
import { idOf, type Ledger, storyOf } from "../environment/ledger.js";
import { clusterRules } from "./cluster-rules.js";
import { jobRules } from "./job-rules.js";
import { holds, type Rule } from "./rule.js";
import { workloadRules } from "./workload-rules.js";

const rules: Readonly<Record<string, Rule>> = { ...workloadRules, ...jobRules, ...clusterRules };

/** Returns how often each rule had something to judge, kept up to date. */
export function watchRules(env: Environment): Readonly<Record<string, number>> {
  const { ledger } = env;
  const judged: Record<string, number> = Object.fromEntries([...Object.keys(rules), "Acknowledged"].map((name) => [name, 0]));
  const count = (name: string): void => void (judged[name] = (judged[name] ?? 0) + 1);
  ledger.subscribe((change) => {
    for (const [name, rule] of Object.entries(rules)) {
      const verdict = rule(change, ledger);
      if (verdict === undefined) continue;
      count(name);
      const about = [storyOf(change.after ?? change.before ?? {})];
      if (verdict !== holds) env.report(new Violation(name, `${change.id}: ${verdict}`, about));
    }
  });
  env.onAcknowledged = (write) => {
    count("Acknowledged");
    const wrong = checkAnswer(write, ledger);
    if (wrong !== undefined) env.report(wrong);
  };
  return judged;
}

/** What was acknowledged is there, and an update changed the state that it was made for. */
function checkAnswer({ by, verb, resource, key, changes, answer }: Write, ledger: Ledger): Violation | undefined {
  const { resourceVersion, name } = answer?.metadata ?? {};
  // A scale is a view of something else.
  if (answer?.kind === undefined || answer.kind === "Scale" || resourceVersion === undefined || name === undefined) return undefined;
  const id = idOf(answer.kind, answer);
  const what = `${verb} of ${resource.resource} ${key.name}`;
  const versions = ledger.versions(id);
  const place = versions.findLastIndex(({ revision }) => String(revision) === resourceVersion);
  if (place === -1) return new Violation("Acknowledged", `${by} was told that ${what} gave ${id} at ${resourceVersion}`, [storyOf(answer)]);
  const last = versions[place - 1]?.revision;
  return changes === undefined || changes === resourceVersion || changes === String(last)
    ? undefined
    : new Violation("Lost update", `${what} by ${by} was made for ${changes}, and overwrites ${last}`, [storyOf(answer)]);
}
