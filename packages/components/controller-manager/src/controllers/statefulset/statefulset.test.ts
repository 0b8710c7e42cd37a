import { ApiError, resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { revisionData, revisionHash } from "../../core/template-revisions.js";
import { runPods } from "../../testing/run-pods.js";
import { startTestCluster, type TestCluster, type TestClusterOptions } from "../../testing/test-cluster.js";
import { createStatefulSetController } from "./controller.js";

const key = { namespace: "shop", name: "web" };

function statefulSet(spec: Partial<appsv1.StatefulSetSpec> = {}): appsv1.StatefulSet {
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: key,
    spec: {
      replicas: 3,
      serviceName: "web",
      selector: { matchLabels: { app: "web" } },
      template: { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image: "web:1" }] } },
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 0 } },
      revisionHistoryLimit: 10,
      ...spec,
    },
  };
}

const data: corev1.PersistentVolumeClaim = {
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const pods = ({ client }: TestCluster) => client.objects<corev1.Pod>(resources.pods);
const claims = ({ client }: TestCluster) => client.objects<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
const revisions = ({ client }: TestCluster) => client.objects<appsv1.ControllerRevision>(resources.controllerRevisions);
const status = ({ client }: TestCluster) => client.objects<appsv1.StatefulSet>(resources.statefulSets)[0]?.status;
const images = (cluster: TestCluster) => pods(cluster).map(({ metadata, spec }) => [metadata?.name, spec?.containers[0]?.image]);
const change = ({ client }: TestCluster, spec: object) => client.patch(resources.statefulSets, key, { type: "merge", body: { spec } });
const setImage = (cluster: TestCluster, image: string) => change(cluster, { template: { spec: { containers: [{ name: "web", image }] } } });

/** What the controller writes in each round between which every pod takes a step. */
async function rounds(cluster: TestCluster, count: number, isHealthy?: (pod: corev1.Pod) => boolean): Promise<string[][]> {
  const seen: string[][] = [];
  for (let round = 0; round < count; round += 1) {
    await cluster.pass(1_000);
    seen.push(cluster.writes());
    await runPods(cluster.client, isHealthy);
    cluster.writes();
  }
  return seen;
}

type Version = Pick<TestClusterOptions, "release" | "gates">;

async function start(spec: Partial<appsv1.StatefulSetSpec> = {}, version: Version = {}): Promise<TestCluster> {
  const cluster = await startTestCluster({ controllers: [createStatefulSetController], ...version });
  await cluster.client.create(resources.statefulSets, statefulSet(spec));
  cluster.writes();
  return cluster;
}

async function startReady(spec: Partial<appsv1.StatefulSetSpec> = {}, version: Version = {}): Promise<TestCluster> {
  const cluster = await start(spec, version);
  await rounds(cluster, 6);
  return cluster;
}

describe("StatefulSet controller", () => {
  it("makes one pod after another, each with its name, number and claim", async () => {
    const cluster = await start({ volumeClaimTemplates: [data] });
    expect(await rounds(cluster, 4)).toEqual([
      [expect.stringMatching(/^create controllerrevisions\/web-/), "create persistentvolumeclaims/data-web-0", "create pods/web-0"],
      ["create persistentvolumeclaims/data-web-1", "create pods/web-1"],
      ["create persistentvolumeclaims/data-web-2", "create pods/web-2"],
      [],
    ]);
    expect(pods(cluster)[1]).toMatchObject({
      metadata: {
        generateName: "web-",
        labels: {
          app: "web",
          "apps.kubernetes.io/pod-index": "1",
          "statefulset.kubernetes.io/pod-name": "web-1",
          "controller-revision-hash": revisions(cluster)[0]?.metadata?.name,
        },
        ownerReferences: [{ kind: "StatefulSet", name: "web", controller: true }],
      },
      spec: { hostname: "web-1", subdomain: "web", volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data-web-1" } }] },
    });
    expect(claims(cluster)[1]?.metadata).toMatchObject({ name: "data-web-1", labels: { app: "web" } });
    expect(status(cluster)).toMatchObject({ replicas: 3, readyReplicas: 3, availableReplicas: 3, currentReplicas: 3, updatedReplicas: 3 });
    const events = cluster.client.objects<corev1.Event>(resources.events).map(({ reason, message }) => [reason, message]);
    expect(events).toContainEqual(["SuccessfulCreate", "Create Pod web-0 in StatefulSet web successful"]);
    expect(events).toContainEqual(["SuccessfulCreate", "Create Claim data-web-0 Pod web-0 in StatefulSet web success"]);
    await cluster.close();
  });

  it("makes all at once when they are managed in parallel, from the number at which they start", async () => {
    const cluster = await start({ podManagementPolicy: "Parallel", ordinals: { start: 4 } });
    const [first] = await rounds(cluster, 1, () => false);
    expect(first?.slice(1)).toEqual(["create pods/web-4", "create pods/web-5", "create pods/web-6"]);
    await change(cluster, { replicas: 1 });
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([["delete pods/web-6", "delete pods/web-5"]]);
    await cluster.close();
  });

  it("waits for a pod that is not ready, and replaces one that ended", async () => {
    const cluster = await start();
    expect((await rounds(cluster, 2, ({ metadata }) => metadata?.name !== "web-0"))[1]).toEqual([]);
    await cluster.client.patch(
      resources.pods,
      { ...key, name: "web-0" },
      { type: "merge", body: { status: { phase: "Succeeded" } } },
      { subresource: "status" },
    );
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([["delete pods/web-0", "create pods/web-0"]]);
    await cluster.close();
  });

  it("goes to a new template from the highest number down, and says when it is there", async () => {
    const cluster = await startReady();
    const [before] = revisions(cluster);
    await setImage(cluster, "web:2");
    cluster.writes();
    expect(await rounds(cluster, 4)).toEqual([
      [expect.stringMatching("create controllerrevisions/web-"), "delete pods/web-2", "create pods/web-2"],
      ["delete pods/web-1", "create pods/web-1"],
      ["delete pods/web-0", "create pods/web-0"],
      [],
    ]);
    const after = revisions(cluster).find(({ revision }) => revision === 2);
    expect(status(cluster)).toMatchObject({ currentRevision: after?.metadata?.name, updateRevision: after?.metadata?.name });
    // Back to the first template: no third revision.
    await setImage(cluster, "web:1");
    await rounds(cluster, 4);
    expect(revisions(cluster).map(({ metadata, revision }) => [metadata?.name, revision])).toEqual(
      expect.arrayContaining([
        [before?.metadata?.name, 3],
        [after?.metadata?.name, 2],
      ]),
    );
    await cluster.close();
  });

  it("leaves pods below the partition as they are, also when they are made anew", async () => {
    const cluster = await startReady({ updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 2 } } });
    await setImage(cluster, "web:2");
    await rounds(cluster, 3);
    await cluster.client.delete(resources.pods, { ...key, name: "web-0" }, { gracePeriodSeconds: 0 });
    await rounds(cluster, 2);
    expect(images(cluster)).toEqual(
      expect.arrayContaining([
        ["web-0", "web:1"],
        ["web-1", "web:1"],
        ["web-2", "web:2"],
      ]),
    );
    expect(status(cluster)).toMatchObject({ currentReplicas: 2, updatedReplicas: 1 });
    await cluster.close();
  });

  it("without rollingUpdate, brings a pod back unchanged that the update has not reached", async () => {
    const cluster = await startReady({ updateStrategy: { type: "RollingUpdate" } });
    await setImage(cluster, "web:2");
    await rounds(cluster, 2, ({ spec }) => spec?.containers[0]?.image === "web:1");
    await cluster.client.delete(resources.pods, { ...key, name: "web-0" }, { gracePeriodSeconds: 0 });
    await rounds(cluster, 2);
    expect(images(cluster).sort()).toEqual([
      ["web-0", "web:1"],
      ["web-1", "web:1"],
      ["web-2", "web:2"],
    ]);
    await cluster.close();
  });

  it("keeps all templates with a negative limit", async () => {
    const cluster = await startReady({ revisionHistoryLimit: -1 });
    await setImage(cluster, "web:2");
    await rounds(cluster, 5);
    expect(revisions(cluster)).toHaveLength(2);
    await cluster.close();
  });

  it("takes over an existing claim before its pod is ready, and reports a later change of the owners", async () => {
    const cluster = await startReady({
      replicas: 0,
      volumeClaimTemplates: [data],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" },
    });
    await cluster.client.create(resources.persistentVolumeClaims, { ...data, metadata: { ...key, name: "data-web-0" } });
    await change(cluster, { replicas: 1 });
    await cluster.pass(1_000);
    expect(claims(cluster)[0]?.metadata?.ownerReferences).toMatchObject([{ kind: "StatefulSet" }]);
    await rounds(cluster, 2);
    await change(cluster, { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } });
    await cluster.pass(1_000);
    expect(cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason)).toContain("SuccessfulUpdate");
    await cluster.close();
  });

  it("does not take over the claim of a pod that has left the set", async () => {
    const cluster = await startReady({ replicas: 1, volumeClaimTemplates: [data] });
    await cluster.client.patch(
      resources.pods,
      { ...key, name: "web-0" },
      { type: "merge", body: { metadata: { labels: { app: "other" } } } },
    );
    await cluster.pass(1_000);
    await change(cluster, { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } });
    await cluster.pass(1_000);
    expect(claims(cluster).map(({ metadata }) => metadata?.ownerReferences)).toEqual([undefined]);
    await cluster.close();
  });

  it("creates no later batch of parallel pods while a claim of an earlier one is being deleted", async () => {
    const cluster = await startReady({ replicas: 0, podManagementPolicy: "Parallel", volumeClaimTemplates: [data] });
    const claim = { ...key, name: "data-web-1" };
    await cluster.client.create(resources.persistentVolumeClaims, { ...data, metadata: { ...claim, finalizers: ["example.com/hold"] } });
    await cluster.client.delete(resources.persistentVolumeClaims, claim);
    await change(cluster, { replicas: 5 });
    await rounds(cluster, 2);
    expect(images(cluster).map(([name]) => name)).toEqual(["web-0", "web-2"]);
    await cluster.close();
  });

  it("replaces as many at once as may be unavailable, and none of its own accord with OnDelete", async () => {
    const cluster = await startReady(
      {
        replicas: 5,
        podManagementPolicy: "Parallel",
        updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 1, maxUnavailable: "50%" } },
      },
      { gates: { MaxUnavailableStatefulSet: true } },
    );
    await setImage(cluster, "web:2");
    cluster.writes();
    expect((await rounds(cluster, 1))[0]?.filter((write) => write.startsWith("delete"))).toEqual([
      "delete pods/web-4",
      "delete pods/web-3",
    ]);
    await rounds(cluster, 3);
    await cluster.client.patch(resources.statefulSets, key, {
      type: "merge",
      body: { spec: { updateStrategy: { type: "OnDelete", rollingUpdate: null } } },
    });
    await setImage(cluster, "web:3");
    await rounds(cluster, 3);
    expect(new Set(images(cluster).map(([, image]) => image))).toEqual(new Set(["web:1", "web:2"]));
    await cluster.client.delete(resources.pods, { ...key, name: "web-0" }, { gracePeriodSeconds: 0 });
    await rounds(cluster, 1);
    expect(images(cluster)).toContainEqual(["web-0", "web:3"]);
    await cluster.close();
  });

  it("keeps as many old templates as wanted, and those that pods have", async () => {
    const cluster = await startReady({ revisionHistoryLimit: 1 });
    for (const image of ["web:2", "web:3", "web:4"]) {
      await setImage(cluster, image);
      await rounds(cluster, 5);
    }
    await change(cluster, { replicas: 2 });
    await rounds(cluster, 2);
    expect(revisions(cluster).map(({ revision }) => revision)).toEqual([3, 4]);
    await cluster.close();
  });

  it("gives a claim to the pod that is scaled away, and makes no new pod before the claim is gone and the set changes", async () => {
    const cluster = await startReady({
      volumeClaimTemplates: [data],
      persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete", whenDeleted: "Delete" },
    });
    const owners = () => claims(cluster).map(({ metadata }) => metadata?.ownerReferences?.map(({ kind, name }) => `${kind}/${name}`));
    expect(owners()).toEqual([["StatefulSet/web"], ["StatefulSet/web"], ["StatefulSet/web"]]);
    await change(cluster, { replicas: 2 });
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([["update persistentvolumeclaims/data-web-2", "delete pods/web-2"]]);
    expect(owners()[2]).toEqual(["Pod/web-2"]);
    await change(cluster, { replicas: 3 });
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([[]]);
    await cluster.client.delete(resources.persistentVolumeClaims, { ...key, name: "data-web-2" });
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([[]]);
    await change(cluster, { revisionHistoryLimit: 9 });
    cluster.writes();
    expect(await rounds(cluster, 1)).toEqual([
      ["create persistentvolumeclaims/data-web-2", "create pods/web-2", "update persistentvolumeclaims/data-web-2"],
    ]);
    await cluster.close();
  });
});

describe("revisionHash()", () => {
  it("is upstream's, so that neither controller-manager starts a rollout after the other", () => {
    const template = {
      metadata: { labels: { app: "web" }, annotations: { note: 'a<b & "c" é \u2028' } },
      spec: {
        containers: [
          {
            name: "web",
            image: "web:1",
            resources: { requests: { cpu: "100m" } },
            terminationMessagePath: "/dev/termination-log",
            terminationMessagePolicy: "File",
            imagePullPolicy: "IfNotPresent",
          },
          { name: "side", image: "side:1", resources: {} },
        ],
        restartPolicy: "Always",
        terminationGracePeriodSeconds: 30,
        dnsPolicy: "ClusterFirst",
        securityContext: {},
        schedulerName: "default-scheduler",
      },
    } as corev1.PodTemplateSpec;
    expect([0, 1].map((collisions) => revisionHash(revisionData(template), collisions))).toEqual(["644bbcfbd9", "644bbcfbd8"]);
  });

  const startWith = async (spec: Partial<appsv1.StatefulSetSpec>, release = "1.36"): Promise<TestCluster> => {
    const cluster = await startTestCluster({ controllers: [createStatefulSetController], release });
    await cluster.client.create(resources.statefulSets, statefulSet(spec));
    return cluster;
  };
  const messages = ({ client }: TestCluster) => client.objects<corev1.Event>(resources.events).map(({ message }) => message);
  const refuse = ({ client }: TestCluster, name: RegExp): void => {
    client.onCall = ({ verb, resource, object }) => {
      if (verb === "create" && name.test(`${resource}/${object?.metadata?.name}`))
        throw new ApiError({ status: "Failure", code: 403, reason: "Forbidden", message: "exceeded quota" });
    };
  };

  it("creates its revision again while it is being deleted, but no pod", async () => {
    const cluster = await startWith({ replicas: 1 });
    const { client, pass } = cluster;
    await pass(1_000);
    await client.delete(resources.statefulSets, key, { propagationPolicy: "Foreground" });
    await pass(1_000);
    await client.deleteCollection(resources.controllerRevisions, { namespace: key.namespace });
    await client.deleteCollection(resources.pods, { namespace: key.namespace });
    await pass(1_000);
    expect([client.objects(resources.controllerRevisions).length, pods(cluster)]).toEqual([1, []]);
    await cluster.close();
  });

  it("SS5 creates the pods whose claims are admitted, and reports the pod that waits", async () => {
    const cluster = await startWith({ replicas: 0, podManagementPolicy: "Parallel", volumeClaimTemplates: [data] });
    refuse(cluster, /data-web-2$/);
    await change(cluster, { replicas: 3 });
    await cluster.pass(1_000);
    expect(pods(cluster)).toHaveLength(2);
    expect(messages(cluster)).toContain(
      "Create Pod web-2 in StatefulSet web failed error: failed to create PVC data-web-2: exceeded quota",
    );
    await cluster.close();
  });

  it("SS6 finishes the batch of a refused pod, which is counted by ordinal", async () => {
    const cluster = await startWith({ replicas: 1, podManagementPolicy: "Parallel" });
    await cluster.pass(1_000);
    refuse(cluster, /^pods.web-1$/);
    await change(cluster, { replicas: 5 });
    await cluster.pass(1_000);
    expect(images(cluster).map(([name]) => name)).toEqual(["web-0", "web-2"]);
    await cluster.close();
  });

  it("attempts all claims of a batch, and reports each pod with all its refused claims", async () => {
    const volumeClaimTemplates = ["a", "b", "c"].map((name) => ({ ...data, metadata: { name } }));
    const cluster = await startWith({ replicas: 0, podManagementPolicy: "Parallel", volumeClaimTemplates });
    refuse(cluster, /[ab]-web-1$|a-web-2$/);
    await change(cluster, { replicas: 4 });
    await cluster.pass(1_000);
    const ofLater = claims(cluster).flatMap(({ metadata }) => (metadata?.name?.endsWith("-0") ? [] : metadata?.name));
    expect([pods(cluster).length, ofLater.sort()]).toEqual([1, ["b-web-2", "c-web-1", "c-web-2"]]);
    expect(messages(cluster)).toEqual(
      expect.arrayContaining([
        "Create Pod web-1 in StatefulSet web failed error: [failed to create PVC a-web-1: exceeded quota, failed to create PVC b-web-1: exceeded quota]",
        "Create Pod web-2 in StatefulSet web failed error: failed to create PVC a-web-2: exceeded quota",
      ]),
    );
    await cluster.close();
  });

  it("gives a new claim its owner in a second write", async () => {
    const cluster = await startWith({ volumeClaimTemplates: [data], persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } });
    await cluster.pass(1_000);
    expect(cluster.writes().slice(-3)).toEqual([
      "create persistentvolumeclaims/data-web-0",
      "create pods/web-0",
      "update persistentvolumeclaims/data-web-0",
    ]);
    await cluster.close();
  });

  it("does not report a generation as observed while its revision is refused", async () => {
    const cluster = await startWith({});
    await cluster.pass(1_000);
    refuse(cluster, /^controllerrevisions/);
    await setImage(cluster, "web:2");
    await cluster.pass(1_000);
    expect(status(cluster)?.observedGeneration).toBe(1);
    await cluster.close();
  });

  it.each([
    ["1.36", undefined],
    ["1.37", 1],
  ])("in %s keeps a foreign condition until its own status changes, and then %s", async (release, kept) => {
    const cluster = await startWith({}, release);
    await cluster.pass(1_000);
    const body = { status: { conditions: [{ type: "Checked", status: "True" }] } };
    await cluster.client.patch(resources.statefulSets, key, { type: "merge", body }, { subresource: "status" });
    await cluster.pass(1_000);
    expect(status(cluster)?.conditions).toHaveLength(1);
    await rounds(cluster, 2);
    expect(status(cluster)?.conditions?.length).toBe(kept);
    await cluster.close();
  });

  it("begins its messages in lower case before 1.35", async () => {
    const cluster = await startWith({}, "1.34");
    await cluster.pass(1_000);
    expect(messages(cluster)).toEqual(["create Pod web-0 in StatefulSet web successful"]);
    await cluster.close();
  });

  it("from 1.37 replaces all unavailable pods of a parallel set at once", async () => {
    const cluster = await startWith({ podManagementPolicy: "Parallel", updateStrategy: { rollingUpdate: { partition: 0 } } }, "1.37");
    await cluster.pass(1_000);
    await setImage(cluster, "web:2");
    await cluster.pass(1_000);
    expect(images(cluster).map(([, image]) => image)).toEqual(["web:2", "web:2", "web:2"]);
    await cluster.close();
  });
});

describe("a StatefulSet", () => {
  const deletions = (writes: string[][]): string[] => writes.flat().filter((write) => write.startsWith("delete pods"));

  it.each([
    ["1.33", 3],
    ["1.34", 1],
  ])("that is parallel replaces in %s %i pods within minReadySeconds", async (release, count) => {
    const cluster = await startReady({ podManagementPolicy: "Parallel", minReadySeconds: 600 }, { release });
    await setImage(cluster, "web:2");
    expect(deletions(await rounds(cluster, 10))).toHaveLength(count);
    await cluster.close();
  });

  it("without rollingUpdate waits for an unavailable pod if MaxUnavailableStatefulSet is on", async () => {
    const spec = { podManagementPolicy: "Parallel", updateStrategy: { type: "RollingUpdate" } } as const;
    const cluster = await start(spec, { gates: { MaxUnavailableStatefulSet: true } });
    await rounds(cluster, 2, ({ metadata }) => metadata?.name !== "web-0");
    await setImage(cluster, "web:2");
    expect(deletions(await rounds(cluster, 2))).toEqual([]);
    await cluster.close();
  });

  it("truncates its history while its pods are refused", async () => {
    const cluster = await start({ revisionHistoryLimit: 0, replicas: 0 });
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "pods") throw new ApiError({ code: 403, reason: "Forbidden", message: "exceeded quota" });
    };
    await change(cluster, { replicas: 1 });
    for (const image of ["web:2", "web:3", "web:4"]) {
      await cluster.pass(1_000);
      await setImage(cluster, image);
    }
    await cluster.pass(1_000);
    expect(
      revisions(cluster)
        .map(({ revision }) => revision)
        .sort(),
    ).toEqual([1, 4]);
    await cluster.close();
  });

  const adopt = async (volumes: corev1.Volume[]): Promise<TestCluster> => {
    const cluster = await startTestCluster({ controllers: [createStatefulSetController] });
    const spec = { containers: [{ name: "web", image: "web:1" }], volumes };
    await cluster.client.create(resources.pods, { metadata: { ...key, name: "web-0", labels: { app: "web" } }, spec } as corev1.Pod);
    await runPods(cluster.client);
    const set = statefulSet({ replicas: 1, volumeClaimTemplates: [data], updateStrategy: { type: "OnDelete" } });
    await cluster.client.create(resources.statefulSets, set);
    await cluster.pass(1_000);
    return cluster;
  };

  it("labels an adopted pod without changing the order of its volumes", async () => {
    const cluster = await adopt([
      { name: "cache", emptyDir: {} },
      { name: "data", persistentVolumeClaim: { claimName: "data-web-0" } },
    ]);
    expect(pods(cluster)).toMatchObject([
      { metadata: { labels: { "apps.kubernetes.io/pod-index": "0" } }, spec: { volumes: [{ name: "cache" }, { name: "data" }] } },
    ]);
    await cluster.close();
  });

  it("sends an adopted pod that lacks a claim's volume with that volume", async () => {
    const cluster = await adopt([{ name: "data", emptyDir: {} }]);
    const sent = cluster.client.calls.find(({ verb, resource, subresource }) => verb === "update" && resource === "pods" && !subresource);
    expect(sent?.object).toMatchObject({ spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data-web-0" } }] } });
    await cluster.close();
  });

  it("creates the PVC of a template that an adopted pod lacks", async () => {
    const cluster = await adopt([]);
    expect(claims(cluster)).toMatchObject([{ metadata: { name: "data-web-0" } }]);
    await cluster.close();
  });

  it("warns of a PVC that an earlier set of its name owns", async () => {
    const cluster = await start({
      replicas: 0,
      volumeClaimTemplates: [data],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" },
    });
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "web", uid: "earlier", controller: true }];
    await cluster.client.create(resources.persistentVolumeClaims, { ...data, metadata: { ...key, name: "data-web-0", ownerReferences } });
    await change(cluster, { replicas: 1 });
    await cluster.pass(1_000);
    expect(cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason)).toContain("ConflictingController");
    await cluster.close();
  });
});
