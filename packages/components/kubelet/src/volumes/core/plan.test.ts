import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../../testing/pod-fixtures.js";
import { planEmptyDir } from "./empty-dir.js";
import { planVolumes, volumePlugin } from "./plan.js";
import { mountedSubPath } from "./sub-path.js";

const mounting = (...names: string[]): Pick<corev1.Container, "volumeMounts"> => ({
  volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })),
});

describe("planVolumes()", () => {
  const wanted = pod({
    containers: [container("app", mounting("data", "config"))],
    initContainers: [container("init", mounting("host"))],
    volumes: [
      { name: "data", emptyDir: {} },
      { name: "config", configMap: { name: "c" } },
      { name: "host", hostPath: { path: "/srv" } },
      { name: "unused", emptyDir: {} },
      { name: "strange" },
    ],
  });
  const verbs = (present: string[], of = wanted): string[] =>
    planVolumes(of, new Map(present.map((name) => [name, {}]))).map((step) => `${step.verb} ${step.plugin} ${step.volume.name}`);

  it("sets up what is mounted and not there", () => {
    expect(verbs([])).toEqual(["setUp empty-dir data", "setUp configmap config", "setUp host-path host"]);
  });

  it("leaves what is set up alone, and refreshes what is made from API objects", () => {
    expect(verbs(["data", "config", "host"])).toEqual(["keep empty-dir data", "refresh configmap config", "keep host-path host"]);
  });

  it("looks again at what may grow, and at what is shown as a device", () => {
    const devices = { volumeDevices: [{ name: "disk", devicePath: "/dev/xvda" }] };
    const wanted = pod({ containers: [container("app", devices)], volumes: [{ name: "disk", persistentVolumeClaim: { claimName: "c" } }] });
    const steps = [{}, { isAlive: true }].map((known) => planVolumes(wanted, new Map([["disk", known]]))[0]?.verb);
    expect([...steps, ...verbs([], wanted)]).toEqual(["keep", "refresh", "setUp claim disk"]);
  });

  it("names volumes that nothing here can make", () => {
    const strange = pod({ containers: [container("app", mounting("strange"))], volumes: [{ name: "strange" }] });
    expect(verbs([], strange)).toEqual(["setUp undefined strange"]);
  });

  it("counts what an ephemeral container mounts", () => {
    const debugged = pod({
      volumes: [{ name: "data", emptyDir: {} }],
      ephemeralContainers: [container("debug", mounting("data")) as corev1.EphemeralContainer],
    });
    expect(verbs([], debugged)).toEqual(["setUp empty-dir data"]);
  });
});

describe("volumePlugin()", () => {
  it.each<[corev1.VolumeSource, string]>([
    [{ hostPath: { path: "/srv" } }, "host-path"],
    [{ emptyDir: {} }, "empty-dir"],
    [{ configMap: { name: "c" } }, "configmap"],
    [{ secret: { secretName: "s" } }, "secret"],
    [{ downwardAPI: {} }, "downward-api"],
    [{ projected: { sources: [] } }, "projected"],
    [{ csi: { driver: "disk.example.com" } }, "csi"],
    [{ persistentVolumeClaim: { claimName: "c" } }, "claim"],
    [{ ephemeral: {} }, "claim"],
  ])("of %j is %s", (source, plugin) => expect(volumePlugin({ name: "v", ...source })).toBe(plugin));

  it("leaves images to the runtime", () => {
    const shown = pod({ containers: [container("app", mounting("v"))], volumes: [{ name: "v", image: { reference: "data:1" } }] });
    expect(planVolumes(shown, new Map())).toEqual([]);
  });
});

describe("planEmptyDir()", () => {
  const mebibyte = 2 ** 20;
  const limited = (memory: string): corev1.Pod => pod({ containers: [container("app", { resources: { limits: { memory } } })] });

  it.each([
    ["the node's allocatable memory", {}, pod({}), 100],
    ["the pod's limit", {}, limited("64Mi"), 64],
    ["the volume's own limit", { sizeLimit: "10Mi" }, limited("64Mi"), 10],
    ["the pod's limit below the volume's", { sizeLimit: "80Mi" }, limited("64Mi"), 64],
    ["the node's memory below all others", { sizeLimit: "800Mi" }, limited("640Mi"), 100],
  ])("bounds memory by %s", (_, source, of, mebibytes) => {
    expect(planEmptyDir({ medium: "Memory", ...source }, of, 100 * mebibyte)).toMatchObject({
      medium: "memory",
      sizeBytes: mebibytes * mebibyte,
    });
  });

  it("gives the directory to the pod's group", () => {
    expect(planEmptyDir({}, pod({ securityContext: { fsGroup: 70 } }), 0)).toEqual({ medium: "disk", mode: 0o2777, gid: 70 });
    expect(planEmptyDir({}, pod({}), 0)).toEqual({ medium: "disk", mode: 0o777, gid: undefined });
  });

  it("refuses media that the node lacks", () => {
    expect(() => planEmptyDir({ medium: "HugePages" }, pod({}), 0)).toThrow("no resource request for huge pages");
    expect(() => planEmptyDir({ medium: "SSD" }, pod({}), 0)).toThrow('unknown storage medium "SSD"');
  });
});

describe("mountedSubPath()", () => {
  const environment = new Map([
    ["POD", "web-0"],
    ["NOTHING", ""],
  ]);
  const of = (mount: Partial<corev1.VolumeMount>): string => mountedSubPath({ name: "v", mountPath: "/v", ...mount }, environment);

  it("is the path given, or made from the container's environment", () => {
    expect([of({}), of({ subPath: "a/b" }), of({ subPathExpr: "logs/$(POD)" })]).toEqual(["", "a/b", "logs/web-0"]);
  });

  it.each([
    [{ subPathExpr: "$(MISSING)/$(NOTHING)" }, "missing value for MISSING, NOTHING"],
    [{ subPath: "/etc" }, "error SubPath `/etc` must not be an absolute path"],
    [{ subPath: "a/../../etc" }, "unable to provision SubPath `a/../../etc`: must not contain '..'"],
  ])("refuses %j", (mount, message) => expect(() => of(mount)).toThrow(message));
});
