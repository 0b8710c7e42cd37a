// The steps of a volume, with a driver and a disk that write down what they are asked.
import { silentLogger, TaskGroup } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { APIObjects } from "../../pods/pod-ports.js";
import { pod } from "../../testing/pod-fixtures.js";
import { persistentSource } from "../core/csi/source.js";
import type { CSIClient } from "./csi-client.js";
import type { CSIDisk, PublishedVolume, StagedVolume } from "./csi-disk.js";
import { CSIVolumes } from "./csi-volumes.js";

const { signal } = new AbortController();
const source = persistentSource(
  { metadata: { name: "pv" }, spec: { accessModes: ["ReadWriteOnce"], csi: { driver: "disk", volumeHandle: "v1", fsType: "ext4" } } },
  false,
) as NonNullable<ReturnType<typeof persistentSource>>;

function start(
  spec: storagev1.CSIDriverSpec,
  failsOnce = new Set<string>(),
  code = 14,
  staged: readonly StagedVolume[] = [],
): { volumes: CSIVolumes; story: string[]; requests: object[]; leave(): void; pass(ms: number): Promise<void> } {
  const story: string[] = [];
  const requests: object[] = [];
  const finished = new Set<string>();
  let published: PublishedVolume[] = [];
  let isHere = true;
  const step = (name: string) => async (request: object) => {
    story.push(name);
    requests.push(request);
    if (failsOnce.delete(name)) throw Object.assign(new Error("not now"), { code });
  };
  const driver = {
    abilities: async () => new Set(["STAGE_UNSTAGE_VOLUME"]),
    stage: step("stage"),
    publish: step("publish"),
    unpublish: step("unpublish"),
    unstage: step("unstage"),
  } as unknown as CSIClient;
  const disk: CSIDisk = {
    stagingPath: () => "/staging",
    targetPath: (_, uid) => `/${uid}/mount`,
    isSetUp: async (target) => finished.has(target),
    finish: async (target) => void finished.add(target),
    prepareStaging: async () => undefined,
    preparePublishing: async ({ driver, volumeHandle, specName, isBlock }, uid) =>
      void published.push({ uid, driver, volumeHandle, specName, isBlock, target: `/${uid}/mount` }),
    published: async (uid) => published.filter((volume) => uid === undefined || volume.uid === uid),
    staged: async () => staged,
    hasStaged: async () => true,
    forgetPublished: async (volume) => void (published = published.filter((other) => other.uid !== volume.uid)),
    forgetStaged: async () => undefined,
    giveToGroup: async (_, group, always) => void story.push(`own ${group}${always ? "" : " if need be"}`),
  };
  const clock = new ManualClock();
  const volumes = new CSIVolumes({
    nodeName: "n1",
    clock,
    disk,
    logger: silentLogger,
    tasks: new TaskGroup(),
    client: new FakeApiClient({ clock }),
    objects: {
      get: async (gvr: unknown, namespace: string, name: string) =>
        gvr === resources.secrets ? { data: { from: btoa(`${namespace}/${name}`) } } : { metadata: { name: "disk" }, spec },
    } as unknown as APIObjects,
    tokens: {
      grant: async (_, { audience, expirationSeconds }) => ({
        token: `for ${audience}, ${expirationSeconds} s`,
        expirationTimestamp: "2026-01-01T00:00:00Z",
      }),
    },
    drivers: {
      refresh: async () => void story.push("refresh"),
      get: (name) => {
        if (!isHere) throw new Error(`no ${name}`);
        return driver;
      },
    },
  });
  const pass = async (ms: number): Promise<void> => {
    await settle(2);
    clock.advance(ms);
    await settle(2);
  };
  return { volumes, story, requests, leave: () => (isHere = false), pass };
}

const named = (uid: string, spec: Partial<corev1.PodSpec> = {}): corev1.Pod => pod(spec, { uid });

it("stages once, publishes for each pod, and unstages after the last", async () => {
  const { volumes, story, pass } = start({ attachRequired: false });
  for (const uid of ["a", "b", "a"]) await volumes.setUp(source, named(uid), signal);
  expect(story.splice(0)).toEqual(["stage", "publish", "publish"]);
  await volumes.tearDown("a", signal);
  await volumes.tearDown("b", signal);
  await pass(0);
  expect(story).toEqual(["unpublish", "unpublish", "unstage"]);
  expect(volumes.inUse).toEqual([]);
});

it.each([
  ["always, unless told otherwise", undefined, "own 2000"],
  ["only where its root is another's", "OnRootMismatch" as const, "own 2000 if need be"],
])("gives the volume to the pod's group %s", async (_, fsGroupChangePolicy, expected) => {
  const { volumes, story } = start({ attachRequired: false });
  const securityContext = { fsGroup: 2000, ...(fsGroupChangePolicy !== undefined && { fsGroupChangePolicy }) };
  await volumes.setUp(source, named("a", { securityContext }), signal);
  expect(story).toEqual(["stage", "publish", expected]);
});

it.each([
  [false, ["stage", "publish"]],
  [true, []],
])("waits for no attachment unless the driver needs one (%s)", async (attachRequired, steps) => {
  const { volumes, story, pass } = start({ attachRequired });
  const leaving = new AbortController();
  const setUp = volumes.setUp(source, named("a"), leaving.signal).catch(() => undefined);
  await pass(0);
  expect(story).toEqual(steps);
  leaving.abort();
  await setUp;
});

it("hands each step the secret that is named for it", async () => {
  const { volumes, requests } = start({ attachRequired: false });
  const secrets = { stage: { namespace: "storage", name: "disk-key" }, publish: { namespace: "shop", name: "login" } };
  await volumes.setUp({ ...source, secrets }, named("a"), signal);
  expect(requests).toMatchObject([{ secrets: { from: "storage/disk-key" } }, { secrets: { from: "shop/login" } }]);
});

it("hands tokens to drivers that want them, among the secrets where they say so, and again and again", async () => {
  const tokenRequests = [{ audience: "vault", expirationSeconds: 600 }];
  const tokens = { vault: { token: "for vault, 600 s", expirationTimestamp: "2026-01-01T00:00:00Z" } };
  const told = { "csi.storage.k8s.io/serviceAccount.tokens": JSON.stringify(tokens) };
  const plain = start({ attachRequired: false, tokenRequests, requiresRepublish: true });
  for (const _ of ["first", "again"]) await plain.volumes.setUp(source, named("a"), signal);
  expect(plain.story).toEqual(["stage", "publish", "publish"]);
  expect(plain.requests.at(-1)).toMatchObject({ volumeContext: told, secrets: {} });
  const secretive = start({ attachRequired: false, tokenRequests, serviceAccountTokenInSecrets: true });
  await secretive.volumes.setUp(source, named("a"), signal);
  expect(secretive.requests.at(-1)).toMatchObject({ volumeContext: {}, secrets: told });
});

it("keeps what its driver has to take down until the driver is back", async () => {
  const { volumes, story, leave } = start({ attachRequired: false });
  await volumes.setUp(source, named("a"), signal);
  leave();
  await expect(volumes.tearDown("a", signal)).rejects.toThrow("no disk");
  expect(story).toEqual(["stage", "publish"]);
});

it("unstages what may have been staged, and tries that again when it fails, without keeping the pod", async () => {
  const { volumes, story, pass } = start({ attachRequired: false }, new Set(["stage", "unstage"]));
  await expect(volumes.setUp(source, named("a"), signal)).rejects.toThrow("not now");
  await volumes.tearDown("a", signal);
  await pass(500);
  expect(story.filter((step) => step.endsWith("stage"))).toEqual(["stage", "unstage", "unstage"]);
});

it("stages again for a pod that comes after a failed unstaging, and then leaves the volume alone", async () => {
  const { volumes, story, pass } = start({ attachRequired: false }, new Set(["unstage"]));
  await volumes.setUp(source, named("a"), signal);
  await volumes.tearDown("a", signal);
  await pass(0);
  await volumes.setUp(source, named("b"), signal);
  await pass(60_000);
  expect(story).toEqual(["stage", "publish", "unpublish", "unstage", "stage", "publish"]);
});

it("unstages what an earlier kubelet left without a pod, and has it in use until then", async () => {
  const { volumes, story, pass } = start({}, new Set(["unstage"]), 14, [source]);
  await volumes.recall();
  await pass(0);
  expect(volumes.inUse).toEqual(["kubernetes.io/csi/disk^v1"]);
  await pass(500);
  expect([story, volumes.inUse]).toEqual([["unstage", "unstage"], []]);
});

it("undoes nothing that the driver refused", async () => {
  const notFound = 5;
  const { volumes, story } = start({ attachRequired: false }, new Set(["stage"]), notFound);
  await expect(volumes.setUp(source, named("a"), signal)).rejects.toThrow("NotFound");
  await volumes.tearDown("a", signal);
  expect(story).toEqual(["stage"]);
});

it("lets a pod go whose volume the driver does not know", async () => {
  const notFound = 5;
  const { volumes, story } = start({ attachRequired: false }, new Set(["publish", "unpublish"]), notFound);
  await expect(volumes.setUp(source, named("a"), signal)).rejects.toThrow("NotFound");
  await volumes.tearDown("a", signal);
  expect(story.slice(0, 3)).toEqual(["stage", "publish", "unpublish"]);
});

it("lets go of a volume when the last pod that waited for its attachment is gone", async () => {
  const { volumes } = start({});
  for (const uid of ["a", "b"]) await expect(volumes.setUp(source, named(uid), AbortSignal.abort())).rejects.toThrow();
  await volumes.tearDown("a", signal);
  expect(volumes.inUse).toHaveLength(1);
  await volumes.tearDown("b", signal);
  expect(volumes.inUse).toEqual([]);
});

it.each([
  [{ nodeAllocatableUpdatePeriodSeconds: 10 }, "AttachLimitError", ["refresh"]],
  [{}, "NotAttachedError", []],
])("with the driver %j, an attachment that the node has no room for ends in %s after two minutes", async (spec, name, expected) => {
  const { volumes, story, pass } = start(spec);
  const status = { attached: false, attachError: { errorCode: 8, message: "full" } };
  jest.spyOn(volumes.options.client, "get").mockResolvedValue({ status } as never);
  await expect(volumes.setUp(source, named("a"), signal)).rejects.toMatchObject({ name: "NotAttachedError", message: "full" });
  await pass(123_000);
  await expect(volumes.setUp(source, named("a"), signal)).rejects.toMatchObject({ name });
  expect(story).toEqual(expected);
});

it.each([
  [false, "stage", "attacher.MountDevice failed to create newCsiDriverClient"],
  [true, "publish", "mounter.SetUpAt failed to get CSI client"],
])("says at which step a driver is missing (inline: %s)", async (isInline, step, what) => {
  const { volumes, leave } = start({ attachRequired: false });
  leave();
  await expect(volumes.setUp({ ...source, isInline }, named("a"), signal)).rejects.toMatchObject({
    step,
    message: `kubernetes.io/csi: ${what}: no disk`,
  });
});
