import { SeededRandom } from "@lenj/base";
import { resources, unavailableError } from "@lenj/client";
import { FaultyClient } from "@lenj/client/testing";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createJobController } from "./controller.js";
import { indexOf } from "./indexes.js";
import { isTracked } from "./job-pods.js";

const SEEDS = 4;
const COMPLETIONS = 6;
const key = { namespace: "default", name: "work" };

const job = (completionMode: batchv1.CompletionMode): batchv1.Job => ({
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: key,
  spec: {
    parallelism: 3,
    completions: COMPLETIONS,
    backoffLimit: 1_000,
    completionMode,
    template: { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "work:1" }] } },
  },
});

/** Runs a job to its end while calls are refused, late, or done without an answer, and watches break. */
async function run(seed: number, mode: batchv1.CompletionMode): Promise<{ readonly job: batchv1.Job; readonly pods: corev1.Pod[] }> {
  const random = new SeededRandom(seed);
  const clients: FaultyClient[] = [];
  const cluster = await startTestCluster({
    controllers: [createJobController],
    between: (inner, clock) => {
      const client = new FaultyClient(inner, { clock });
      clients.push(client);
      return client;
    },
  });
  const onCall: FaultyClient["onCall"] = ({ verb }) => {
    const chance = random.below(100);
    if (chance < 10) throw unavailableError("connection refused");
    if (chance < 20 && verb !== "watch" && verb !== "list") return { isAnswerLost: true };
    return chance < 40 ? { delayMs: random.below(300) } : undefined;
  };
  for (const client of clients) client.onCall = onCall;
  await cluster.client.create(resources.jobs, job(mode));
  const read = (): Promise<batchv1.Job> => cluster.client.get<batchv1.Job>(resources.jobs, key);
  for (let step = 0; step < 400 && (await read()).status?.completionTime === undefined; step += 1) {
    await cluster.pass(1 + random.below(5_000));
    if (random.below(20) === 0) for (const client of clients) client.breakWatches(unavailableError("connection reset"));
    for (const pod of cluster.client.objects<corev1.Pod>(resources.pods)) {
      if (pod.status?.phase !== "Pending" || random.below(3) === 0) continue;
      const hasFailed = random.below(4) === 0;
      const finishedAt = new Date(cluster.clock.wallMs()).toISOString();
      const containerStatuses = [{ name: "main", state: { terminated: { exitCode: hasFailed ? 1 : 0, finishedAt } } }];
      const body = { status: { phase: hasFailed ? "Failed" : "Succeeded", containerStatuses } };
      const { namespace = "", name = "" } = pod.metadata ?? {};
      await cluster.client.patch(resources.pods, { namespace, name }, { type: "merge", body }, { subresource: "status" });
    }
  }
  const outcome = { job: await read(), pods: cluster.client.objects<corev1.Pod>(resources.pods) };
  await cluster.close();
  return outcome;
}

describe("a job's accounts", () => {
  it.each(["NonIndexed", "Indexed"] as const)(
    "count each end once, whatever calls come to (%s)",
    async (mode) => {
      for (let seed = 1; seed <= SEEDS; seed += 1) {
        const { job: done, pods } = await run(seed, mode);
        const ended = (phase: string): corev1.Pod[] => pods.filter(({ status }) => status?.phase === phase);
        const indexes = new Set(ended("Succeeded").map(indexOf)).size;
        expect({ seed, ...done.status }).toMatchObject({
          seed,
          completionTime: expect.any(String),
          succeeded: mode === "Indexed" ? indexes : ended("Succeeded").length,
          uncountedTerminatedPods: {},
        });
        expect([seed, done.status?.failed ?? 0]).toEqual([seed, ended("Failed").length]);
        expect([seed, pods.filter(isTracked).length]).toEqual([seed, 0]);
      }
    },
    60_000,
  );
});
