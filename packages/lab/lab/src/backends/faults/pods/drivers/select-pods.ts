// Resolves a PodSelection to the targets of faults.
import { messageOf, SeededRandom, SystemRandom } from "@lenj/base";
import { type ApiClient, ApiError, resources } from "@lenj/client";
import { type PodSelection, pickCount, podTarget, sample } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { LabError } from "../../../../api/errors.js";
import { mostNamed, type Named } from "../selection.js";

const listTimeoutMs = 20_000;
const reportCharactersMax = 200;

interface Candidate extends Named {
  readonly pod: corev1.Pod;
}

export interface SelectablePods {
  readonly client: ApiClient;
  /** Whether faults can reach the node's pods. */
  readonly hasNode: (name: string) => boolean;
  /** Resolves with the standard output if the command succeeds. An empty name means the first container. */
  readonly exec: (pod: corev1.Pod, container: string, command: readonly string[]) => Promise<string>;
}

export async function selectPods(pods: SelectablePods, selection: PodSelection): Promise<string[]> {
  const { namespace = "default", selector = "", pick = "one", where = [], namedBy = [], container = "", seed } = selection;
  if (pickCount(pick, 1) === undefined)
    throw new LabError("INVALID_ARGUMENT", `Invalid pick ${JSON.stringify(pick)}: must be one, all, a number, or a percentage such as 30%`);
  const nobody = `No running pod in namespace ${namespace}${selector === "" ? "" : ` with the labels ${selector}`}`;
  let candidates = await listRunning(pods, namespace || "default", selector);
  if (candidates.length === 0) throw new LabError("NOT_FOUND", nobody);

  /** `keep` receives the output in each candidate, or undefined where the command failed. */
  const narrow = async (
    verb: string,
    command: readonly string[],
    keep: (outputs: (string | undefined)[]) => Candidate[],
  ): Promise<void> => {
    if (command.length === 0) return;
    const results = await Promise.allSettled(candidates.map(async ({ pod }) => pods.exec(pod, container, command)));
    const reports = results.slice(0, 3).map((result, index) => {
      const outcome = result.status === "fulfilled" ? JSON.stringify(result.value) : messageOf(result.reason);
      return `${candidates[index]?.name}: ${outcome}`.slice(0, reportCharactersMax);
    });
    candidates = keep(results.map((result) => (result.status === "fulfilled" ? result.value : undefined)));
    if (candidates.length === 0) throw new LabError("NOT_FOUND", `${nobody} ${verb} \`${command.join(" ")}\` (${reports.join("; ")})`);
  };
  await narrow("passes", where, (outputs) => candidates.filter((_, index) => outputs[index] !== undefined));
  await narrow("is named by", namedBy, (outputs) =>
    mostNamed(
      candidates,
      outputs.map((output) => output ?? ""),
    ),
  );
  const random = seed === undefined ? new SystemRandom() : new SeededRandom(seed);
  return sample(candidates, pickCount(pick, candidates.length) ?? 0, random).map(({ name }) => podTarget(namespace || "default", name));
}

async function listRunning({ client, hasNode }: SelectablePods, namespace: string, labelSelector: string): Promise<Candidate[]> {
  const { items } = await client
    .list<corev1.Pod>(resources.pods, { namespace, labelSelector, signal: AbortSignal.timeout(listTimeoutMs) })
    .catch((error: unknown) => {
      const isInvalid = error instanceof ApiError && error.code === 400;
      throw new LabError(isInvalid ? "INVALID_ARGUMENT" : "FAILED_PRECONDITION", `Cannot select pods: ${messageOf(error)}`);
    });
  return items
    .filter(({ metadata, spec }) => metadata?.deletionTimestamp === undefined && hasNode(spec?.nodeName ?? ""))
    .filter(({ status }) => status?.containerStatuses?.some(({ state }) => state?.running !== undefined))
    .map((pod) => ({ pod, name: pod.metadata?.name ?? "", addresses: (pod.status?.podIPs ?? []).flatMap(({ ip }) => ip ?? []) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
