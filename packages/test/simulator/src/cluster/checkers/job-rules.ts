// What Jobs count, and what CronJobs start.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import type { Ledger } from "../environment/ledger.js";
import { isActive, ownerOf } from "./facts.js";
import { controllers, holds, type Rule, viewAgeMs } from "./rule.js";

const indexAnnotation = "batch.kubernetes.io/job-completion-index";
const scheduleAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";

export const jobRules: Readonly<Record<string, Rule>> = {
  /** What a Job has counted has happened, and it never runs more at a time than it may. */
  Completions: ({ kind, before, after, by, atMs }, ledger) => {
    if (kind === "Job" && after !== undefined) {
      const { metadata, status } = after as batchv1.Job;
      const counted = status?.succeeded ?? 0;
      if (counted === 0) return undefined;
      const ended = new Set(
        ledger
          .changesOf("Pod")
          .filter(
            ({ after: pod }) =>
              pod !== undefined && ownerOf(pod)?.uid === metadata?.uid && (pod as corev1.Pod).status?.phase === "Succeeded",
          )
          .map(({ after: pod }) => pod?.metadata?.uid),
      );
      return counted > ended.size ? `it counts ${counted} completions, and ${ended.size} pods succeeded` : holds;
    }
    if (kind !== "Pod" || before !== undefined || after === undefined || by !== controllers) return undefined;
    const owner = ownerOf(after);
    if (owner?.kind !== "Job") return undefined;
    const asked = ledger.statesSince<batchv1.Job>(`Job ${after.metadata?.namespace}/${owner.name}`, atMs - viewAgeMs);
    const most = Math.max(0, ...asked.map(({ spec }) => spec?.parallelism ?? 1));
    const pods = ledger.list<corev1.Pod>("Pod").filter((pod) => isActive(pod) && ownerOf(pod)?.uid === owner.uid);
    return pods.length > most ? `it is pod ${pods.length} of ${owner.name}, which runs ${most} at a time` : holds;
  },

  /** Each index of a Job is completed once: what is counted was done, stays counted, and is not done again. */
  Indexes: ({ kind, before, after, by, atMs }, ledger) => {
    if (kind === "Job" && after !== undefined) {
      const counted = indexesOf(after as batchv1.Job);
      const lost = before === undefined ? undefined : [...indexesOf(before as batchv1.Job)].find((index) => !counted.has(index));
      if (lost !== undefined) return `it forgets that index ${lost} is completed`;
      if (counted.size === 0) return undefined;
      const known = before === undefined ? new Set<number>() : indexesOf(before as batchv1.Job);
      const undone = [...counted].find((index) => !known.has(index) && !isDone(ledger, after.metadata?.uid, index));
      return undone === undefined ? holds : `it counts index ${undone}, and no pod of it succeeded`;
    }
    const index = after?.metadata?.annotations?.[indexAnnotation];
    if (kind !== "Pod" || before !== undefined || after === undefined || index === undefined || by !== controllers) return undefined;
    const job = ledger.statesSince<batchv1.Job>(`Job ${after.metadata?.namespace}/${ownerOf(after)?.name}`, atMs - viewAgeMs);
    return job.length > 0 && job.every((state) => indexesOf(state).has(Number(index)))
      ? `it is for index ${index}, which is completed`
      : holds;
  },

  /** A CronJob starts one Job for a time. */
  Runs: ({ id, kind, before, after }, ledger) => {
    const due = after?.metadata?.annotations?.[scheduleAnnotation];
    if (kind !== "Job" || before !== undefined || after === undefined || due === undefined) return undefined;
    const twin = ledger
      .changesOf("Job")
      .find(
        ({ before: earlier, after: job }) =>
          earlier === undefined &&
          job !== undefined &&
          job !== after &&
          ownerOf(job)?.uid === ownerOf(after)?.uid &&
          job.metadata?.annotations?.[scheduleAnnotation] === due,
      );
    return twin === undefined ? holds : `${twin.id === id ? "it" : twin.id} was started for ${due} before`;
  },
};

function indexesOf({ status }: batchv1.Job): Set<number> {
  const parts = (status?.completedIndexes ?? "").split(",").filter((part) => part !== "");
  return new Set(
    parts.flatMap((part) => {
      const [first = 0, last = first] = part.split("-").map(Number);
      return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
    }),
  );
}

const isDone = (ledger: Ledger, uid: string | undefined, index: number): boolean =>
  ledger
    .changesOf("Pod")
    .some(
      ({ after: pod }) =>
        pod !== undefined &&
        ownerOf(pod)?.uid === uid &&
        pod.metadata?.annotations?.[indexAnnotation] === String(index) &&
        (pod as corev1.Pod).status?.phase === "Succeeded",
    );
