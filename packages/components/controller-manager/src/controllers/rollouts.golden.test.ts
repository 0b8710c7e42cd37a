// What controllers write for a workload from its creation over each change, in order and with reasons: `testdata/rollouts/<case>.input`
// holds the object and then its changes, `.golden` the writes.
import type { TestServer } from "@lenj/apiserver/testing";
import { type LogFields, type Logger, silentLogger } from "@lenj/base";
import { readGoldenCases } from "@lenj/base/testing";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { parseAllDocuments } from "yaml";
import { runPods } from "../testing/run-pods.js";
import { startTestCluster } from "../testing/test-cluster.js";
import { createCronJobController } from "./cronjob/controller.js";
import { createDaemonSetController } from "./daemonset/controller.js";
import { createDeploymentController } from "./deployment/controller.js";
import { createJobController } from "./job/controller.js";
import { createReplicaSetController } from "./replicaset/controller.js";
import { createReplicationController } from "./replication/controller.js";
import { createStatefulSetController } from "./statefulset/controller.js";

const kinds: Readonly<Record<string, GroupVersionResource>> = {
  CronJob: resources.cronJobs,
  DaemonSet: resources.daemonSets,
  Deployment: resources.deployments,
  Job: resources.jobs,
  ReplicaSet: resources.replicaSets,
  ReplicationController: resources.replicationControllers,
  StatefulSet: resources.statefulSets,
};
const controllers = [
  createCronJobController,
  createDaemonSetController,
  createDeploymentController,
  createJobController,
  createReplicaSetController,
  createReplicationController,
  createStatefulSetController,
];
const roundsMax = 30;
/** A CronJob is never done: it is watched for two minutes, in longer rounds. */
const cron = { roundMs: 20_000, roundsMax: 7 };

/** Pods of Jobs begin to run, and end a round later. */
async function workPods(client: TestServer): Promise<void> {
  for (const { metadata, status } of client.objects<corev1.Pod>(resources.pods)) {
    if (status?.phase === "Succeeded") continue;
    const body = { status: { phase: status?.phase === "Running" ? "Succeeded" : "Running" } };
    const key = { namespace: "shop", name: metadata?.name ?? "" };
    await client.patch(resources.pods, key, { type: "merge", body }, { subresource: "status" });
  }
}

async function playRollout(input: string): Promise<string> {
  const lines: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    child: () => logger,
    debug: (message: string, { verb, resource, object, because }: LogFields = {}) => {
      // Hashes and drawn names are not what this is about.
      const name = String(object)
        .replace("shop/", "")
        .replace(/-[bcdfghjklmnpqrstvwxz2456789]{5,10}(-[a-z0-9]{5})?$/, "-*");
      if (message === "Executing") lines.push(`  ${[verb, resource, name].filter((part) => part !== "").join(" ")}: ${String(because)}`);
    },
  };
  const nodes = ["a", "b", "c"].map((name) => ({ metadata: { name } }));
  const cluster = await startTestCluster({ controllers, logger, seed: (client) => client.seed(resources.nodes, ...nodes) });
  const [object, ...changes] = parseAllDocuments(input).map((document) => document.toJS() as KubeObject & { kind: string });
  if (object === undefined) throw new Error("no object");
  const key = { namespace: "shop", name: object.metadata?.name ?? "" };
  const resource = kinds[object.kind] as GroupVersionResource;
  const isCron = object.kind === "CronJob";
  for (const change of [undefined, ...changes]) {
    lines.push(change === undefined ? `create ${object.kind}` : `change ${JSON.stringify(change)}`);
    if (change === undefined) await cluster.client.create(resource, { ...object, metadata: key });
    else await cluster.client.patch(resource, key, { type: "merge", body: change });
    for (let round = 1, quiet = 0; quiet < 4 && round < (isCron ? cron.roundsMax : roundsMax); round++) {
      const before = lines.length;
      lines.push(` round ${round}`);
      await cluster.pass(isCron ? cron.roundMs : 1_000);
      quiet = lines.length === before + 1 ? quiet + 1 : 0;
      if (lines.length === before + 1) lines.pop();
      await (object.kind === "Job" || isCron ? workPods(cluster.client) : runPods(cluster.client));
    }
  }
  await cluster.close();
  return `${lines.join("\n")}\n`;
}

describe("rollouts in testdata/", () => {
  it.each(readGoldenCases(new URL("../../testdata/rollouts/", import.meta.url)).map((each) => [each.name, each] as const))(
    "%s",
    async (_name, { input, golden, maybeUpdate }) => {
      const output = await playRollout(input);
      if (!maybeUpdate(output)) expect(output).toBe(golden);
    },
  );
});
