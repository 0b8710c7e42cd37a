import type { TestServer } from "@lenj/apiserver/testing";
import { ApiError, type KubeObject, resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { runPods } from "../../testing/run-pods.js";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createReplicaSetController } from "../replicaset/controller.js";
import { createDeploymentController } from "./controller.js";
import { planDeployment } from "./plan.js";
import { newReplicaSet, REVISION, ROLLBACK_TO } from "./replica-sets.js";

function deployment(over: Partial<appsv1.DeploymentSpec> = {}, image = "web:1"): appsv1.Deployment {
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web", namespace: "shop" },
    spec: {
      replicas: 3,
      selector: { matchLabels: { app: "web" } },
      template: { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image }] } },
      progressDeadlineSeconds: 600,
      revisionHistoryLimit: 2,
      ...over,
    },
  };
}

const start = (seed?: (client: TestServer) => Promise<unknown>): Promise<TestCluster> =>
  startTestCluster({ controllers: [createDeploymentController, createReplicaSetController], ...(seed !== undefined && { seed }) });
const key = { namespace: "shop", name: "web" };
const setImage = (image: string) =>
  ({ type: "merge", body: { spec: { template: { spec: { containers: [{ name: "web", image }] } } } } }) as const;
const get = ({ client }: TestCluster) => client.objects<appsv1.Deployment>(resources.deployments)[0] as appsv1.Deployment;
const sizes = ({ client }: TestCluster) =>
  client
    .objects<appsv1.ReplicaSet>(resources.replicaSets)
    .map((rs) => [
      rs.spec?.template?.spec?.containers[0]?.image,
      rs.spec?.replicas,
      rs.metadata?.annotations?.["deployment.kubernetes.io/revision"],
    ]);
const condition = (cluster: TestCluster, type: string) => get(cluster).status?.conditions?.find((entry) => entry.type === type);

async function rollOut(cluster: TestCluster): Promise<void> {
  for (let round = 0; round < 12; round += 1) {
    await cluster.pass(1000);
    await runPods(cluster.client);
  }
  await cluster.pass(1000);
}

describe("deployment controller", () => {
  it("brings up the wanted pods and says when they are available", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await cluster.pass();
    expect(sizes(cluster)).toEqual([["web:1", 3, "1"]]);
    expect(condition(cluster, "Available")).toMatchObject({ status: "False", reason: "MinimumReplicasUnavailable" });
    await rollOut(cluster);
    expect(get(cluster).status).toMatchObject({
      observedGeneration: 1,
      replicas: 3,
      updatedReplicas: 3,
      readyReplicas: 3,
      availableReplicas: 3,
    });
    expect(condition(cluster, "Available")).toMatchObject({ status: "True", message: "Deployment has minimum availability." });
    expect(condition(cluster, "Progressing")).toMatchObject({
      status: "True",
      reason: "NewReplicaSetAvailable",
      message: expect.stringMatching(/^ReplicaSet "web-[a-z0-9]+" has successfully progressed\.$/),
    });
    const events = cluster.client.objects<corev1.Event>(resources.events).map((event) => event.message);
    expect(events).toContainEqual(expect.stringMatching(/^Scaled up replica set web-[a-z0-9]+ from 0 to 3$/));
    await cluster.close();
  });

  it("rolls to a new template and back, reusing the old ReplicaSet under a new revision", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await rollOut(cluster);
    expect(sizes(cluster)).toEqual(
      expect.arrayContaining([
        ["web:1", 0, "1"],
        ["web:2", 3, "2"],
      ]),
    );
    await cluster.client.patch(resources.deployments, key, setImage("web:1"));
    await rollOut(cluster);
    expect(sizes(cluster)).toEqual(
      expect.arrayContaining([
        ["web:1", 3, "3"],
        ["web:2", 0, "2"],
      ]),
    );
    expect(get(cluster).metadata?.annotations).toMatchObject({ "deployment.kubernetes.io/revision": "3" });
    await cluster.close();
  });

  it("stops a rollout whose new pods never get ready, keeping the old ones, and reports the deadline", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    await cluster.client.patch(resources.deployments, key, setImage("web:broken"));
    for (let round = 0; round < 8; round += 1) {
      await cluster.pass(1000);
      await runPods(cluster.client, (pod) => pod.spec?.containers[0]?.image !== "web:broken");
    }
    expect(sizes(cluster)).toEqual(
      expect.arrayContaining([
        ["web:1", 3, "1"],
        ["web:broken", 1, "2"],
      ]),
    );
    await cluster.pass(605_000);
    expect(condition(cluster, "Progressing")).toMatchObject({ status: "False", reason: "ProgressDeadlineExceeded" });
    await cluster.close();
  });

  it("deletes all old pods before it makes new ones when the strategy is Recreate", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment({ strategy: { type: "Recreate" } }));
    await rollOut(cluster);
    for (const pod of cluster.client.objects<corev1.Pod>(resources.pods)) {
      const target = { kind: "Node", name: "node-1" };
      const about = { namespace: "shop", name: pod.metadata?.name ?? "", subresource: "binding" };
      await cluster.client.create(resources.pods, { metadata: { name: about.name }, target } as KubeObject, about);
    }
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await cluster.pass();
    expect(sizes(cluster)).toEqual([["web:1", 0, "1"]]);
    await rollOut(cluster);
    expect(sizes(cluster)).toEqual(
      expect.arrayContaining([
        ["web:1", 0, "1"],
        ["web:2", 3, "2"],
      ]),
    );
    await cluster.close();
  });

  it("changes nothing but size while paused, and goes on when resumed", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    await cluster.client.patch(resources.deployments, key, { type: "merge", body: { spec: { paused: true } } });
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await cluster.client.patch(resources.deployments, key, { type: "merge", body: { spec: { replicas: 5 } } });
    await rollOut(cluster);
    expect(sizes(cluster)).toEqual([["web:1", 5, "1"]]);
    expect(condition(cluster, "Progressing")).toMatchObject({ status: "Unknown", reason: "DeploymentPaused" });
    await cluster.client.patch(resources.deployments, key, { type: "merge", body: { spec: { paused: null } } });
    await rollOut(cluster);
    expect(sizes(cluster)).toEqual(
      expect.arrayContaining([
        ["web:1", 0, "1"],
        ["web:2", 5, "2"],
      ]),
    );
    await cluster.close();
  });

  it("keeps no more old ReplicaSets than revisionHistoryLimit", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    for (const image of ["web:2", "web:3", "web:4"]) {
      await rollOut(cluster);
      await cluster.client.patch(resources.deployments, key, setImage(image));
    }
    await rollOut(cluster);
    expect(
      sizes(cluster)
        .map(([image]) => image)
        .sort(),
    ).toEqual(["web:2", "web:3", "web:4"]);
    await cluster.close();
  });

  it("adopts a ReplicaSet of the right template that nobody controls", async () => {
    const cluster = await start(async (client) => {
      await client.seed(resources.replicaSets, {
        apiVersion: "apps/v1",
        kind: "ReplicaSet",
        metadata: { name: "web-old", namespace: "shop", labels: { app: "web", "pod-template-hash": "x" } },
        spec: {
          replicas: 1,
          selector: { matchLabels: { app: "web", "pod-template-hash": "x" } },
          template: {
            metadata: { labels: { app: "web", "pod-template-hash": "x" } },
            spec: { containers: [{ name: "web", image: "web:1" }] },
          },
        },
      } as appsv1.ReplicaSet);
    });
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    const sets = cluster.client.objects<appsv1.ReplicaSet>(resources.replicaSets);
    expect(sets).toMatchObject([
      { metadata: { name: "web-old", ownerReferences: [{ kind: "Deployment", name: "web", controller: true }] }, spec: { replicas: 3 } },
    ]);
    await cluster.close();
  });

  it("starts no rollout while its only ReplicaSet has the right size and the annotation of another, until it is resized", async () => {
    const labels = { app: "web", "pod-template-hash": "x" };
    const annotations = { "deployment.kubernetes.io/desired-replicas": "5", "deployment.kubernetes.io/max-replicas": "7" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1" }] } };
    const cluster = await start(async (client) => {
      await client.seed(resources.replicaSets, {
        apiVersion: "apps/v1",
        kind: "ReplicaSet",
        metadata: { name: "web-old", namespace: "shop", labels, annotations },
        spec: { replicas: 3, selector: { matchLabels: labels }, template },
      } as appsv1.ReplicaSet);
    });
    await cluster.client.create(resources.deployments, deployment({}, "web:2"));
    await rollOut(cluster);
    expect(sizes(cluster).map(([image, size]) => [image, size])).toEqual([["web:1", 3]]);
    await cluster.client.patch(
      resources.deployments,
      { namespace: "shop", name: "web" },
      { type: "merge", body: { spec: { replicas: 2 } } },
    );
    await rollOut(cluster);
    expect(sizes(cluster).map(([image, size]) => [image, size])).toEqual(
      expect.arrayContaining([
        ["web:1", 0],
        ["web:2", 2],
      ]),
    );
    await cluster.close();
  });

  it("takes another name where somebody else's ReplicaSet has the one it would give", async () => {
    const cluster = await start(async (client) => {
      const taken = newReplicaSet(await client.create(resources.deployments, deployment()));
      const metadata = { name: taken.metadata?.name, namespace: "shop" };
      await client.seed(resources.replicaSets, { ...taken, metadata } as appsv1.ReplicaSet);
    });
    await rollOut(cluster);
    expect(get(cluster).status).toMatchObject({ collisionCount: 1, availableReplicas: 3 });
    expect(
      sizes(cluster)
        .map(([, replicas]) => Number(replicas))
        .sort(),
    ).toEqual([0, 3]);
    const reasons = cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason);
    expect(reasons).not.toContain("ReplicaSetCreateError");
    await cluster.close();
  });

  it("says why no ReplicaSet could be made, and makes it when it can", async () => {
    const cluster = await start();
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "replicasets")
        throw new ApiError({ status: "Failure", code: 403, reason: "Forbidden", message: "exceeded quota" });
    };
    await cluster.client.create(resources.deployments, deployment());
    await cluster.pass(100);
    expect(condition(cluster, "Progressing")).toMatchObject({
      status: "False",
      reason: "ReplicaSetCreateError",
      message: expect.stringMatching(/^Failed to create new replica set "web-\w+": exceeded quota$/),
    });
    const events = cluster.client.objects<corev1.Event>(resources.events).map(({ message }) => message);
    expect(events).toContain(condition(cluster, "Progressing")?.message);
    cluster.client.onCall = undefined;
    await rollOut(cluster);
    expect(get(cluster).status?.availableReplicas).toBe(3);
    await cluster.close();
  });

  it("counts on from a revision beyond the whole numbers of a double", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await cluster.pass();
    const [first] = cluster.client.objects<appsv1.ReplicaSet>(resources.replicaSets);
    const annotations = { "deployment.kubernetes.io/revision": "3546343826724305832" };
    const name = { namespace: "shop", name: first?.metadata?.name ?? "" };
    await cluster.client.patch(resources.replicaSets, name, { type: "merge", body: { metadata: { annotations } } });
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await cluster.pass(1_000);
    expect(get(cluster).metadata?.annotations).toMatchObject({ "deployment.kubernetes.io/revision": "3546343826724305833" });
    await cluster.close();
  });

  it("rolls back to the revision that the old annotation names", async () => {
    const cluster = await start();
    const askFor = async (revision: string): Promise<void> => {
      const annotations = { "deprecated.deployment.rollback.to": revision };
      await cluster.client.patch(resources.deployments, key, { type: "merge", body: { metadata: { annotations } } });
      await rollOut(cluster);
    };
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await rollOut(cluster);
    for (const revision of ["9", "2", "0"]) await askFor(revision);
    expect(sizes(cluster)).toContainEqual(["web:1", 3, "3"]);
    expect(get(cluster).metadata?.annotations).toEqual({ "deployment.kubernetes.io/revision": "3" });
    expect(cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason)).toEqual(
      expect.arrayContaining(["DeploymentRollbackRevisionNotFound", "DeploymentRollbackTemplateUnchanged", "DeploymentRollback"]),
    );
    await cluster.close();
  });

  it("deletes history only after its status has shown the rollout as complete", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment({ revisionHistoryLimit: 0 }));
    await rollOut(cluster);
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    const reasons: unknown[] = [];
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "delete" && resource === "replicasets") reasons.push(condition(cluster, "Progressing")?.reason);
    };
    await rollOut(cluster);
    expect(reasons).toEqual(["NewReplicaSetAvailable"]);
    await cluster.close();
  });

  it("cuts a long name so that its ReplicaSet's is valid", () => {
    expect(newReplicaSet({ ...deployment(), metadata: { name: "n".repeat(253) } }).metadata?.name).toHaveLength(253);
  });

  it("writes nothing once everything is as wanted", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    const writes = cluster.client.calls.length;
    await rollOut(cluster);
    expect(cluster.client.calls.slice(writes).filter((call) => call.resource !== "pods" && call.verb !== "watch")).toEqual([]);
    await cluster.close();
  });

  it("stops retrying a refused write after 15 retries, until its next event", async () => {
    const cluster = await start();
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "replicasets") throw new ApiError({ status: "Failure", code: 403, message: "denied" });
    };
    await cluster.client.create(resources.deployments, deployment());
    await cluster.pass(200_000);
    cluster.client.onCall = undefined;
    await cluster.pass(2_000_000);
    expect(sizes(cluster)).toEqual([]);
    await cluster.client.patch(resources.deployments, key, { type: "merge", body: { metadata: { labels: { a: "b" } } } });
    await cluster.pass();
    expect(sizes(cluster)).toEqual([["web:1", 3, "1"]]);
    await cluster.close();
  });

  it("D4 stores the conditions for a new ReplicaSet, a pause and its end before the generation counts as observed", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    for (const paused of [true, false]) {
      await rollOut(cluster);
      await cluster.client.patch(resources.deployments, key, { type: "merge", body: { spec: { paused } } });
    }
    await cluster.pass();
    const firstWith = (reason: string) =>
      cluster.client.calls
        .map(({ object }) => (object as appsv1.Deployment | undefined)?.status)
        .find((status) => status?.conditions?.some((one) => one.reason === reason));
    const generations = ["NewReplicaSetCreated", "DeploymentPaused", "DeploymentResumed"].map((one) => firstWith(one)?.observedGeneration);
    expect(generations).toEqual([undefined, 1, 2]);
    await cluster.close();
  });

  it("reports its status while an old ReplicaSet cannot be scaled down", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    cluster.client.onCall = ({ verb, resource, subresource }) => {
      if (verb === "update" && resource === "replicasets" && subresource === undefined)
        throw new ApiError({ status: "Failure", code: 403, message: "denied" });
    };
    await cluster.client.patch(resources.deployments, key, setImage("web:2"));
    await rollOut(cluster);
    expect(get(cluster).status?.availableReplicas).toBe(4);
    await cluster.close();
  });

  it("gives the current template a revision before it rolls back", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment());
    await rollOut(cluster);
    const body = { ...setImage("web:2").body, metadata: { annotations: { "deprecated.deployment.rollback.to": "0" } } };
    await cluster.client.patch(resources.deployments, key, { type: "merge", body });
    await rollOut(cluster);
    expect(sizes(cluster).sort()).toEqual([
      ["web:1", 3, "3"],
      ["web:2", 0, "2"],
    ]);
    await cluster.close();
  });

  it("starts no rollout for another spelling of a quantity", async () => {
    const cluster = await start();
    await cluster.client.create(resources.deployments, deployment({ paused: true }));
    const revisionsAt = async (memory: string): Promise<number> => {
      const containers = [{ name: "web", image: "web:1", resources: { limits: { memory } } }];
      const body = { spec: { paused: false, template: { spec: { containers } } } };
      await cluster.client.patch(resources.deployments, key, { type: "merge", body });
      await cluster.pass(1_000);
      return sizes(cluster).length;
    };
    expect([await revisionsAt("1Gi"), await revisionsAt("1073741824"), await revisionsAt("1G")]).toEqual([1, 1, 2]);
    await cluster.close();
  });

  it("does not shorten the name of a ReplicaSet in 1.33", () => {
    const { metadata } = newReplicaSet({ ...deployment(), metadata: { name: "n".repeat(253) } }, { release: "1.33", gates: {} });
    expect(metadata?.name?.length).toBeGreaterThan(253);
  });

  it.each([
    ["1.36", 1],
    ["1.37", 2],
  ])(
    "in %s has %i ReplicaSets when the last running pod of a Recreate rollout is gone and an evicted one is left",
    async (release, count) => {
      const { client, pass, close } = await startTestCluster({ controllers: [createDeploymentController], release });
      await client.create(resources.deployments, deployment({ strategy: { type: "Recreate" } }));
      await pass(1_000);
      const { name = "", uid = "" } = client.objects(resources.replicaSets)[0]?.metadata ?? {};
      const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name, uid, controller: true }];
      for (const phase of ["Running", "Failed"])
        await client.seed(resources.pods, {
          metadata: { ...key, name: phase.toLowerCase(), ownerReferences },
          status: { phase },
        } as KubeObject);
      await client.patch(resources.deployments, key, setImage("web:2"));
      await pass(1_000);
      await client.delete(resources.pods, { ...key, name: "running" }, { gracePeriodSeconds: 0 });
      await pass(1_000);
      expect(client.objects(resources.replicaSets)).toHaveLength(count);
      await close();
    },
  );
});

describe("planDeployment()", () => {
  const setOf = (image: string, revision: string, replicas = 0, creationTimestamp = "2026-01-01T00:00:00Z"): appsv1.ReplicaSet => {
    const { spec } = newReplicaSet(deployment({}, image));
    const metadata = { name: image, creationTimestamp, annotations: { [REVISION]: revision } };
    return { metadata, spec: { ...spec, replicas } as appsv1.ReplicaSetSpec };
  };
  const writes = (of: appsv1.Deployment, replicaSets: appsv1.ReplicaSet[]): string[] =>
    planDeployment({ deployment: of, replicaSets, podsOf: () => [], nowMs: 0 }).actions.map(
      ({ verb, replicaSet }) => `${verb} ${replicaSet.metadata?.name}`,
    );

  it("keeps the history of a paused Deployment that is to be rolled back", () => {
    const paused = deployment({ paused: true, revisionHistoryLimit: 0, progressDeadlineSeconds: undefined });
    const sets = [setOf("old", "1"), setOf("web:1", "2", 3)];
    expect(writes(paused, sets)).toEqual(["deleteReplicaSet old"]);
    expect(writes({ ...paused, metadata: { annotations: { [ROLLBACK_TO]: "1" } } }, sets)).toEqual([]);
  });

  it("leaves a revision that is no number", () => {
    expect(writes(deployment(), [setOf("web:1", "v2", 3)])).toEqual([]);
  });

  it("scales old ReplicaSets down in the order of their creation", () => {
    const sets = [setOf("a", "2", 1, "2026-01-02T00:00:00Z"), setOf("b", "1", 1)];
    expect(writes(deployment({ strategy: { type: "Recreate" } }), sets)).toEqual(["updateReplicaSet b", "updateReplicaSet a"]);
  });
});
