// What fake pods do, from the `pods` of a check file. For each setting, the first script that selects the pod and has it wins. Pure.

import { parseLabelSelector } from "@lenj/apimachinery";
import { parseRegExp } from "@lenj/base";
import { objectName } from "@lenj/client";
import type { ClusterOptions, corev1 } from "@lenj/cluster";
import { defined } from "@lenj/lab";
import type { PodScript } from "../check.js";

/** Fixed, so that pods start in the same order in every run. */
const startsAfterMs = 500;

/** `onUnscripted` gets the error for an exec that no script matches. That exec fails. */
export function scriptPods(
  scripts: readonly PodScript[],
  onUnscripted: (message: string) => void,
): Pick<ClusterOptions, "behaviourOf" | "exec"> {
  const scriptsOf = ({ metadata }: corev1.Pod): PodScript[] =>
    scripts.filter(({ selector }) => parseLabelSelector(selector).matches(metadata?.labels ?? {}));
  return {
    behaviourOf: (pod) => {
      const { readyAfterMs, exit }: Partial<PodScript> = Object.assign({}, ...scriptsOf(pod).reverse());
      const containers = Object.fromEntries((pod.spec?.containers ?? []).map(({ name }) => [name, defined({ readyAfterMs, exit })]));
      return { startsAfterMs, containers };
    },
    exec: (pod, command) => {
      const [line, scripted] = [command.join(" "), scriptsOf(pod).flatMap(({ exec }) => exec)];
      const result = scripted.find(({ match }) => parseRegExp(match).test(line));
      if (result !== undefined) return result;
      const stderr = `Cannot run \`${line}\` in the fake pod ${objectName(pod)}. Give its result under pods[].exec in the check file, or use --lab.`;
      onUnscripted(stderr);
      return { stderr, exitCode: 1 };
    },
  };
}
