// What needs cgroup v2 with its controllers, swap and AppArmor: `npm run test:kernel`.
import type { corev1 } from "@lenj/proto/k8s";
import { embeddedTestImage as image } from "./testing/embedded-node.js";
import { NodeSandbox } from "./testing/node-sandbox.js";

// The CPU is emulated.
const waitMsMax = 180_000;
jest.setTimeout(2 * waitMsMax);

let node: NodeSandbox;
beforeAll(async () => {
  node = await NodeSandbox.start({ runtime: "lenj" });
});
afterAll(async () => {
  await node?.close();
});

async function create(name: string, script: string, more: Partial<corev1.Container>): Promise<void> {
  const containers = [{ name: "app", image, command: ["sh", "-c", `exec > /dev/termination-log 2>&1; ${script}`], ...more }];
  await node.create<corev1.Pod>("pods", {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", uid: `uid-${name}` },
    spec: { nodeName: "n1", restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers },
  });
}

async function until(name: string, check: (status: corev1.ContainerStatus) => boolean): Promise<corev1.ContainerStatus> {
  const read = async () => (await node.get<corev1.Pod>("pods", "default", name))?.status?.containerStatuses?.[0];
  return (await node.until(read, (status) => status !== undefined && check(status), waitMsMax)) as corev1.ContainerStatus;
}

async function run(name: string, script: string, more: Partial<corev1.Container> = {}): Promise<{ reason: string; text: string }> {
  await create(name, script, more);
  const { reason = "", message = "" } = (await until(name, ({ state }) => state?.terminated !== undefined)).state?.terminated ?? {};
  return { reason, text: message.trim() };
}

it("gives a container its limits, and no disk of the node", async () => {
  const script =
    "cd /sys/fs/cgroup; cat memory.max cpu.max; busybox mknod /dev/disk b $(busybox tr : ' ' < /sys/block/vda/dev); busybox head -c1 /dev/disk";
  const { text } = await run("limited", script, { resources: { limits: { memory: "64Mi", cpu: "500m" } } });
  expect(text.split("\n")).toEqual(["67108864", "50000 100000", "head: /dev/disk: Operation not permitted"]);
});

it("ends all of a container of which one process has run out of memory", async () => {
  const script = "busybox dd if=/dev/zero of=/dev/null bs=100M count=1; echo survived";
  expect(await run("whole", script, { resources: { limits: { memory: "64Mi" } } })).toEqual({ reason: "OOMKilled", text: "" });
});

describe("swap", () => {
  const resources = { requests: { memory: "400Mi" } };
  const small = { requests: { memory: "60Mi" }, limits: { memory: "64Mi" } };
  /** A buffer that does not fit the limit, but fits it together with the share of swap. */
  const fill = "exec busybox dd if=/dev/zero of=/dev/null bs=72M count=1";

  it("is nobody's unless the node says so", async () => {
    expect((await run("unswapped", "cat /sys/fs/cgroup/memory.swap.max", { resources })).text).toBe("0");
    expect((await run("too-large", fill, { resources: small })).reason).toBe("OOMKilled");
  });

  it("is shared by Burstable pods as memory is, under LimitedSwap", async () => {
    await node.call("restart", "--memory-swap-behavior=LimitedSwap");
    const { text } = await run("share", "cat /sys/fs/cgroup/memory.swap.max; busybox awk '/^(Mem|Swap)Total/ {print $2}' /proc/meminfo", {
      resources,
    });
    const [limit = 0, memory = 0, swap = 0] = text.split("\n").map(Number);
    expect(limit / ((400 * 2 ** 20 * swap) / memory)).toBeCloseTo(1, 3);
    expect((await run("swapped", fill, { resources: small })).reason).toBe("Completed");
    const guaranteed = { limits: { memory: "64Mi", cpu: "1" } };
    expect((await run("guaranteed", fill, { resources: guaranteed })).reason).toBe("OOMKilled");
  });
});

describe("AppArmor", () => {
  const under = (appArmorProfile: corev1.AppArmorProfile, more: corev1.SecurityContext = {}): Partial<corev1.Container> => ({
    securityContext: { appArmorProfile, ...more },
  });
  const script = "cat /proc/self/attr/current; busybox mount -t tmpfs none /etc && echo mounted";
  const mayMount = { capabilities: { add: ["SYS_ADMIN"] } };

  it("confines a container by the runtime's default profile, and none that does not ask", async () => {
    const { text } = await run("default", script, under({ type: "RuntimeDefault" }, mayMount));
    expect(text).toMatch(/^lenj-default \(enforce\)\nmount: .*Permission denied$/);
    expect((await run("free", script, { securityContext: mayMount })).text).toBe("unconfined\nmounted");
  });

  it("confines a container and what is executed in it by a profile of the node, which it waits for", async () => {
    const readinessProbe = { exec: { command: ["sh", "-c", "! echo > /secret && echo > /other"] }, periodSeconds: 1, timeoutSeconds: 20 };
    const profile = under({ type: "Localhost", localhostProfile: "lenj-test" }, { allowPrivilegeEscalation: false });
    await create("own", "echo > /secret || exec sleep 1000", { ...profile, readinessProbe });
    const { state } = await until("own", (status) => status.state?.waiting?.reason === "CreateContainerError");
    expect(state?.waiting?.message).toContain("apparmor profile not found lenj-test");
    const text = "profile lenj-test flags=(attach_disconnected) { file, signal, deny /secret w, }";
    expect((await node.run("sh", "-c", `echo '${text}' | apparmor_parser --replace --skip-cache`)).code).toBe(0);
    expect((await until("own", ({ ready }) => ready)).state?.running).toBeDefined();
  });
});
