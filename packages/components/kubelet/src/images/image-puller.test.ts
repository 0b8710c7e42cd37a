import { SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../testing/pod-fixtures.js";
import { ImagePuller } from "./image-puller.js";

it("keeps an image whose pull with a secret was interrupted from pods without one, however often they fail to pull it", async () => {
  const clock = new ManualClock();
  const begun = new Set<string>();
  const interrupted = new AbortController();
  let isThere = false;
  const login = Buffer.from(JSON.stringify({ auths: { "docker.io": { username: "a", password: "b" } } })).toString("base64");
  const puller = new ImagePuller({
    clock,
    random: new SeededRandom(1),
    serialize: true,
    objects: {
      getAll: async () =>
        new Map([["login", { metadata: { name: "login" }, type: "kubernetes.io/dockerconfigjson", data: { ".dockerconfigjson": login } }]]),
    } as never,
    records: {
      read: async () => undefined,
      keepOnly: async () => undefined,
      wasBegun: async (image) => begun.has(image),
      begin: async (image) => void begun.add(image),
      end: async (image) => void begun.delete(image),
    },
    cri: {
      imageStatus: async () => (isThere ? { id: "sha256:1", username: "" } : undefined),
      async pullImage() {
        isThere = true;
        interrupted.abort();
        throw new Error("no");
      },
    } as never,
  });
  const ensure = (wanted: corev1.Pod, signal = new AbortController().signal) =>
    puller.ensure({ pod: wanted, container: container("app"), sandboxConfig: {}, event: () => undefined, signal });
  await expect(ensure(pod({ imagePullSecrets: [{ name: "login" }] }), interrupted.signal)).rejects.toThrow();
  for (const uid of ["u2", "u3"]) expect(await ensure(pod({}, { uid }))).toMatchObject({ reason: "ErrImagePull" });
});

it.each([
  ["Always", true, ["web:1"], { id: "sha256:1" }],
  ["IfNotPresent", true, [], { id: "sha256:1" }],
  ["IfNotPresent", false, ["web:1"], { id: "sha256:1" }],
  ["Never", false, [], { reason: "ErrImageNeverPull" }],
] as const)("with the policy %s and the image there (%s) pulls %j", async (imagePullPolicy, isThere, expected, outcome) => {
  const pulls: string[] = [];
  const puller = new ImagePuller({
    clock: new ManualClock(),
    random: new SeededRandom(1),
    serialize: true,
    objects: { getAll: async () => new Map() } as never,
    records: {
      read: async () => undefined,
      wasBegun: async () => false,
      begin: async () => {},
      end: async () => {},
      keepOnly: async () => {},
    },
    cri: {
      imageStatus: async () => (isThere || pulls.length > 0 ? { id: "sha256:1", username: "" } : undefined),
      pullImage: async (image: string) => pulls.push(image) && "sha256:1",
    } as never,
  });
  const wanted = { pod: pod({}), container: container("app", { image: "web:1", imagePullPolicy }), sandboxConfig: {} };
  expect(await puller.ensure({ ...wanted, event: () => undefined, signal: new AbortController().signal })).toMatchObject(outcome);
  expect(pulls).toEqual(expected);
});

it.each([
  ["Never", undefined, { digest: "sha256:new" }, 1],
  ["Never", "web@sha256:old", { digest: "sha256:new" }, 1],
  ["IfNotPresent", "web@sha256:old", { digest: "sha256:new" }, 1],
  ["IfNotPresent", "web@sha256:new", { digest: "sha256:new" }, 0],
  ["IfNotPresent", "web@sha256:old", {}, 0],
] as const)(
  "with the policy %s and %s on the node, copies the preloaded image %j %d times",
  async (imagePullPolicy, onNode, preloaded, copies) => {
    let pulls = 0;
    const reasons: string[] = [];
    const puller = new ImagePuller({
      clock: new ManualClock(),
      random: new SeededRandom(1),
      serialize: true,
      objects: {} as never,
      // An earlier pull with a secret does not restrict a preloaded image.
      records: { read: async () => undefined, wasBegun: async () => true } as never,
      findPreloaded: async () => preloaded,
      cri: {
        imageStatus: async (name: string) => (name === "sha256:2" ? { id: name } : onNode && { id: "sha256:1", repoDigests: [onNode] }),
        pullImage: async () => `sha256:${++pulls + 1}`,
      } as never,
    });
    const wanted = { pod: pod({}), container: container("app", { image: "web:1", imagePullPolicy }), sandboxConfig: {} };
    const found = await puller.ensure({ ...wanted, event: (_, reason) => reasons.push(reason), signal: new AbortController().signal });
    expect({ found, pulls, reasons }).toMatchObject({ found: { id: `sha256:${copies + 1}` }, pulls: copies, reasons: ["Pulled"] });
  },
);

it("names the image of a failed pull as the pod does, in the runtime's words, and then backs off", async () => {
  const messages: string[] = [];
  const puller = new ImagePuller({
    clock: new ManualClock(),
    random: new SeededRandom(1),
    serialize: true,
    objects: {} as never,
    records: {} as never,
    cri: { imageStatus: async () => undefined, pullImage: () => Promise.reject({ code: 2, details: "denied" }) } as never,
  });
  const wanted = { pod: pod({}), container: container("app", { image: "web" }), sandboxConfig: {}, signal: new AbortController().signal };
  const ensure = () => puller.ensure({ ...wanted, event: (_type, _reason, message) => void messages.push(message) });
  expect(await ensure()).toEqual({ reason: "ErrImagePull", message: "denied" });
  expect(await ensure()).toMatchObject({ reason: "ImagePullBackOff" });
  expect(messages).toEqual(['Pulling image "web"', 'Failed to pull image "web": denied', 'Back-off pulling image "web"']);
});

it.each([
  ["kubernetes.io/dockerconfigjson", "[denied to b, denied to a]"],
  ["Opaque", "denied to undefined"],
])("with a pull secret of the type %s fails with %s", async (type, message) => {
  const auths = { "example.com": { username: "a" }, "example.com/web": { username: "b" } };
  const secret = { type, data: { ".dockerconfigjson": btoa(JSON.stringify({ auths })) } };
  const puller = new ImagePuller({
    clock: new ManualClock(),
    random: new SeededRandom(1),
    serialize: true,
    objects: { getAll: async () => new Map([["login", secret]]) } as never,
    records: { wasBegun: async () => true } as never,
    cri: {
      imageStatus: async () => undefined,
      pullImage: (_: string, auth?: { username: string }) => Promise.reject({ code: 2, details: `denied to ${auth?.username}` }),
    } as never,
  });
  const wanted = { pod: pod({ imagePullSecrets: [{ name: "login" }] }), container: container("app", { image: "example.com/web" }) };
  expect(await puller.ensure({ ...wanted, sandboxConfig: {}, event: () => {}, signal: new AbortController().signal })).toMatchObject({
    message,
  });
});
