import { Signal, SupplementalGroupsPolicy } from "@lenj/proto/cri";
import type { corev1 } from "@lenj/proto/k8s";
import type { UserRange } from "../../pods/core/user-range.js";
import { container, pod } from "../../testing/pod-fixtures.js";
import { containerConfig, containerResources } from "./container-config.js";
import { namespaceMode, seccompProfileType, signalNames } from "./draft.js";
import { portMappings, sandboxConfig } from "./sandbox-config.js";
import { containerSecurity, type ImageUser, type SecurityInput } from "./security-context.js";

const image = { uid: undefined, username: "" };
const seccomp = { root: "/var/lib/kubelet/seccomp", byDefault: "Unconfined" } as const;
const security = (
  podContext: corev1.PodSecurityContext,
  own: corev1.SecurityContext,
  imageUser: ImageUser = image,
  more: Partial<SecurityInput> = {},
) =>
  containerSecurity({
    pod: pod({ securityContext: podContext }),
    container: container("app", { securityContext: own }),
    imageUser,
    targetID: undefined,
    seccomp,
    ...more,
  });

describe("containerSecurity", () => {
  it.each([
    ["the container's user", { runAsUser: 1 }, { runAsUser: 2 }, { uid: 3, username: "" }, 2n],
    ["else the pod's", { runAsUser: 1 }, {}, { uid: 3, username: "" }, 1n],
    ["else the image's", {}, {}, { uid: 3, username: "" }, 3n],
  ])("runs as %s", (_, shared, own, user, uid) => expect(security(shared, own, user).runAsUser?.value).toBe(uid));

  it("passes the image's user name on", () => expect(security({}, {}, { uid: undefined, username: "web" }).runAsUsername).toBe("web"));

  const where = '(pod: "web_shop(u1)", container: app)';
  it.each([
    [{ runAsNonRoot: true, runAsUser: 0 }, image, `container's runAsUser breaks non-root policy ${where}`],
    [{ runAsNonRoot: true }, { uid: 0, username: "" }, `container has runAsNonRoot and image will run as root ${where}`],
    [
      { runAsNonRoot: true },
      { uid: undefined, username: "web" },
      `container has runAsNonRoot and image has non-numeric user (web), cannot verify user is non-root ${where}`,
    ],
    [{ runAsNonRoot: true }, { uid: 2 ** 32, username: "" }, "container has runAsNonRoot and image has an invalid user id (4294967296)."],
  ])("refuses %j of %j", (own, user, message) => expect(() => security({}, own, user)).toThrow(message));

  it("lets a non-root user pass", () => expect(() => security({}, { runAsNonRoot: true, runAsUser: 5 })).not.toThrow());

  it("masks paths, except for the privileged and with procMount Unmasked", () => {
    expect(security({}, {}).maskedPaths).toContain("/proc/kcore");
    expect(security({}, { privileged: true })).toMatchObject({ maskedPaths: [], readonlyPaths: [], seccomp: undefined });
    expect(security({}, { procMount: "Unmasked" }).maskedPaths).toEqual([]);
  });

  it("takes seccomp from the container, then the pod, then none", () => {
    expect(security({ seccompProfile: { type: "RuntimeDefault" } }, {}).seccomp?.profileType).toBe(seccompProfileType.runtimeDefault);
    expect(security({ seccompProfile: { type: "RuntimeDefault" } }, { seccompProfile: { type: "Unconfined" } }).seccomp?.profileType).toBe(
      seccompProfileType.unconfined,
    );
    expect(security({}, {}).seccomp?.profileType).toBe(seccompProfileType.unconfined);
  });

  it("takes the node's default where nobody says", () => {
    const profile = security({}, {}, image, { seccomp: { ...seccomp, byDefault: "RuntimeDefault" } }).seccomp?.profileType;
    expect(profile).toBe(seccompProfileType.runtimeDefault);
  });

  it("sets no-new-privileges only where escalation is refused", () => {
    expect(security({}, { allowPrivilegeEscalation: false }).noNewPrivs).toBe(true);
    expect(security({}, {}).noNewPrivs).toBe(false);
  });

  it("takes group, capabilities, root file system and SELinux label as they are given", () => {
    const label = { user: "system_u", role: "object_r", type: "container_t", level: "s0:c1,c2" };
    const own = { runAsGroup: 7, capabilities: { add: ["NET_ADMIN"], drop: ["ALL"] }, readOnlyRootFilesystem: true };
    expect(security({ runAsGroup: 6, seLinuxOptions: label }, own)).toMatchObject({
      runAsGroup: { value: 7n },
      capabilities: { addCapabilities: ["NET_ADMIN"], dropCapabilities: ["ALL"] },
      readonlyRootfs: true,
      selinuxOptions: label,
    });
    expect(security({ seLinuxOptions: label }, { seLinuxOptions: { level: "s0" } }).selinuxOptions).toEqual({ level: "s0" });
  });

  it("joins a target's processes only if the pod does not share them", () => {
    const modeIn = (spec: Partial<corev1.PodSpec>) => security({}, {}, image, { pod: pod(spec), targetID: "other" }).namespaceOptions?.pid;
    expect([modeIn({}), modeIn({ shareProcessNamespace: true })]).toEqual([namespaceMode.target, namespaceMode.pod]);
  });

  it("takes from the pod what the container does not say", () => {
    expect(security({ runAsGroup: 6, supplementalGroupsPolicy: "Strict", appArmorProfile: { type: "RuntimeDefault" } }, {})).toMatchObject({
      runAsGroup: { value: 6n },
      supplementalGroupsPolicy: SupplementalGroupsPolicy.Strict,
      apparmor: { profileType: seccompProfileType.runtimeDefault },
    });
    expect(() => security({ runAsNonRoot: true }, {})).toThrow("container has runAsNonRoot and image will run as root");
  });

  it("names profiles of the node: seccomp's by their file", () => {
    const profile = { type: "Localhost", localhostProfile: "strict" } as const;
    expect(security({}, { seccompProfile: profile, appArmorProfile: profile })).toMatchObject({
      seccomp: { profileType: seccompProfileType.localhost, localhostRef: "/var/lib/kubelet/seccomp/strict" },
      apparmor: { profileType: seccompProfileType.localhost, localhostRef: "strict" },
    });
  });

  it("gives fsGroup and supplemental groups", () => {
    expect(security({ fsGroup: 5, supplementalGroups: [6] }, {}).supplementalGroups).toEqual([5n, 6n]);
  });
});

describe("sandboxConfig", () => {
  const config = (wanted: corev1.Pod, users?: UserRange) =>
    sandboxConfig({
      users,
      pod: wanted,
      attempt: 1,
      dns: { servers: [], searches: [], options: [] },
      hostname: "web",
      logRoot: "/var/log/pods",
      cgroupParent: "/kubepods/besteffort/podu1",
      pidsMax: undefined,
    });
  it("names the pod, its logs and its cgroup", () => {
    expect(config(pod({}, { labels: { app: "web" } }))).toMatchObject({
      metadata: { name: "web", namespace: "shop", uid: "u1", attempt: 1 },
      logDirectory: "/var/log/pods/shop_web_u1",
      labels: { app: "web", "io.kubernetes.pod.name": "web", "io.kubernetes.pod.namespace": "shop", "io.kubernetes.pod.uid": "u1" },
      linux: { cgroupParent: "/kubepods/besteffort/podu1" },
    });
  });
  it.each([
    [{}, { network: namespaceMode.pod, pid: namespaceMode.container, ipc: namespaceMode.pod }],
    [{ hostNetwork: true }, { network: namespaceMode.node }],
    [
      { hostPID: true, hostIPC: true },
      { pid: namespaceMode.node, ipc: namespaceMode.node },
    ],
    [{ shareProcessNamespace: true }, { pid: namespaceMode.pod }],
  ])("namespaces of %j", (spec, expected) => {
    expect(config(pod(spec)).linux?.securityContext?.namespaceOptions).toMatchObject(expected);
  });
  it("gives a pod users of its own, to its sandbox, its containers and their mounts alike", () => {
    const users = { firstID: 131_072 };
    const mappings = [{ hostId: 131_072, containerId: 0, length: 65_536 }];
    const expected = { usernsOptions: { mode: namespaceMode.pod, uids: mappings, gids: mappings } };
    expect(config(pod({}), users).linux?.securityContext?.namespaceOptions).toMatchObject(expected);
    const made = containerConfig({
      pod: pod({}),
      container: container("app"),
      attempt: 0,
      imageID: "sha256:1",
      imageUser: image,
      environment: new Map(),
      mounts: [{ containerPath: "/data", hostPath: "/on/the/node" }],
      devices: [],
      targetID: undefined,
      memoryCapacityBytes: 2 ** 30,
      seccomp,
      users,
    });
    expect(made.linux?.securityContext?.namespaceOptions).toMatchObject(expected);
    expect(made.mounts?.[0]).toMatchObject({ containerPath: "/data", uidMappings: mappings, gidMappings: mappings });
    expect(config(pod({})).linux?.securityContext?.namespaceOptions).not.toHaveProperty("usernsOptions");
  });
  it("sets the kernel as the pod says", () => {
    const sysctls = [{ name: "net.ipv4.tcp_syncookies", value: "0" }];
    expect(config(pod({ securityContext: { sysctls } })).linux?.sysctls).toEqual({ "net.ipv4.tcp_syncookies": "0" });
  });
  it("maps host ports, except in the host's own network", () => {
    const ports: corev1.ContainerPort[] = [
      { containerPort: 80, hostPort: 8080, hostIP: "10.0.0.1", protocol: "UDP" },
      { containerPort: 81 },
    ];
    const containers = [container("app", { ports })];
    expect(portMappings(pod({ containers }))).toEqual([{ protocol: 1, containerPort: 80, hostPort: 8080, hostIp: "10.0.0.1" }]);
    expect(portMappings(pod({ containers, hostNetwork: true }))).toEqual([]);
  });

  it("does not map the host ports of a sidecar", () => {
    const sidecar = container("proxy", { restartPolicy: "Always", ports: [{ containerPort: 80, hostPort: 8080 }] });
    expect(portMappings(pod({ initContainers: [sidecar] }))).toEqual([]);
  });
});

describe("containerConfig", () => {
  const config = (more: Partial<corev1.Container>) =>
    containerConfig({
      pod: pod({}),
      container: container("app", more),
      attempt: 2,
      imageID: "sha256:1",
      imageUser: image,
      environment: new Map([["NAME", "world"]]),
      mounts: [],
      devices: [],
      targetID: undefined,
      memoryCapacityBytes: 2 ** 30,
      seccomp,
    });
  it("expands command and arguments", () => {
    expect(config({ command: ["echo", "$(NAME)"], args: ["$$(NAME)", "$(NONE)"] })).toMatchObject({
      command: ["echo", "world"],
      args: ["$(NAME)", "$(NONE)"],
    });
  });
  it("starts where it is told to, and ends by the signal that it names", () => {
    expect(config({ workingDir: "/srv", lifecycle: { stopSignal: "SIGUSR1" } })).toMatchObject({
      workingDir: "/srv",
      stopSignal: Signal.SIGUSR1,
    });
    expect(config({}).stopSignal).toBe(Signal.RUNTIME_DEFAULT);
    expect(signalNames.map((name) => Signal[name as keyof typeof Signal])).toEqual(signalNames.map((_, number) => number));
  });
  it("has input and a terminal only when asked", () => {
    const asked = { stdin: true, stdinOnce: true, tty: true };
    expect([config(asked), config({})]).toMatchObject([asked, { stdin: false, stdinOnce: false, tty: false }]);
  });
  it("logs by attempt, and writes down what a later kubelet needs", () => {
    const written = config({ terminationMessagePath: "/tmp/end" });
    expect(written.logPath).toBe("app/2.log");
    expect(written.annotations).toMatchObject({
      "io.kubernetes.container.restartCount": "2",
      "io.kubernetes.container.terminationMessagePath": "/tmp/end",
      "io.kubernetes.container.terminationMessagePolicy": "File",
    });
    expect(config({ terminationMessagePolicy: "FallbackToLogsOnError" }).annotations).toMatchObject({
      "io.kubernetes.container.terminationMessagePolicy": "FallbackToLogsOnError",
    });
  });
});

it("sets no CPU quota for exclusive CPUs", () => {
  const app = container("app", { resources: { limits: { cpu: "1" } } });
  expect([false, true].map((isOwn) => containerResources(pod({}), app, 2 ** 30, isOwn).cpuQuota)).toEqual([100_000n, 0n]);
});
