// What the kernel lets a container see and do, on both runtimes: where they agree, ours does as containerd and runc do.
import type { corev1 } from "@lenj/proto/k8s";
import { describeEachRuntime, NodeSandbox } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

describeEachRuntime("isolation of pods", (runtime, image) => {
  let node: NodeSandbox;
  const shell = async (script: string): Promise<string> => (await node.run("sh", "-c", script)).text.trim();
  const tells = (name: string, script: string, more: Partial<corev1.Container> = {}): corev1.Container => ({
    name,
    image,
    command: ["sh", "-c", `(${script}) > /dev/termination-log 2>&1; true`],
    ...more,
  });
  const create = (name: string, spec: corev1.PodSpec): Promise<unknown> =>
    node.create<corev1.Pod>("pods", {
      metadata: { name, namespace: "default", uid: `uid-${name}` },
      spec: { nodeName: "n1", restartPolicy: "Never", terminationGracePeriodSeconds: 1, ...spec },
    });
  /** By container: its last words, or why it did not start. */
  async function told(name: string, spec: corev1.PodSpec): Promise<Record<string, string>> {
    await create(name, spec);
    const wordsOf = ({ state }: corev1.ContainerStatus): string | undefined => (state?.terminated ?? state?.waiting)?.message?.trim();
    const statuses = await node.until(
      async () => (await node.get<corev1.Pod>("pods", "default", name))?.status?.containerStatuses ?? [],
      (all) => all.length > 0 && all.every((status) => wordsOf(status) !== undefined),
      60_000,
    );
    return Object.fromEntries(statuses.map((status) => [status.name, wordsOf(status) ?? ""]));
  }

  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime });
  });
  afterAll(() => node?.close());

  it("filters system calls by the default profile, or by one in the kubelet's directory", async () => {
    const refuses = (action: string): string =>
      JSON.stringify({ defaultAction: "SCMP_ACT_ALLOW", syscalls: [{ names: ["mkdir", "mkdirat"], action }] });
    const root = `${node.directory}/kubelet/seccomp/own`;
    await shell(`mkdir -p ${root}; echo '${refuses("SCMP_ACT_ERRNO")}' > ${root}/good; echo '${refuses("SCMP_ACT_NO")}' > ${root}/bad`);
    const script = "grep Seccomp: /proc/self/status; busybox unshare -U true; busybox mkdir /tmp/new";
    const under = (name: string, seccompProfile: corev1.SeccompProfile) => tells(name, script, { securityContext: { seccompProfile } });
    const local = (name: string) => under(name, { type: "Localhost", localhostProfile: `own/${name}` });
    const containers = [
      under("free", { type: "Unconfined" }),
      under("usual", { type: "RuntimeDefault" }),
      ...["good", "bad", "none"].map(local),
    ];
    expect(await told("filtered", { containers })).toEqual({
      free: "Seccomp:\t0",
      usual: expect.stringMatching(/^Seccomp:\t2\nunshare: .*not permitted$/),
      good: expect.stringMatching(/^Seccomp:\t2\nmkdir: .*not permitted$/),
      bad: expect.stringContaining("SCMP_ACT_NO is not a valid action for seccomp"),
      none: expect.stringMatching(/cannot load seccomp profile.*own\/none/),
    });
  });

  it("sets sysctls, hides and protects the kernel's files, and drops all capabilities before it adds some", async () => {
    const capabilities = (name: string, wanted: corev1.Capabilities) =>
      tells(name, "grep CapEff /proc/self/status", { securityContext: { capabilities: wanted } });
    const containers = [
      tells("sysctl", "cat /proc/sys/net/ipv4/ip_unprivileged_port_start; echo 1 > /proc/sys/net/ipv4/ip_forward"),
      tells("masked", "cat /proc/interrupts | wc -c"),
      capabilities("both", { add: ["ALL", "KILL"], drop: ["ALL"] }),
      capabilities("misspelt", { add: ["CHOWN", "NO_SUCH"], drop: ["ALL"] }),
    ];
    const sysctls = [{ name: "net.ipv4.ip_unprivileged_port_start", value: "321" }];
    expect(await told("confined", { securityContext: { sysctls }, containers })).toEqual({
      sysctl: expect.stringMatching(/^321\n.*Read-only file system$/),
      masked: "0",
      both: "CapEff:\t0000000000000020",
      misspelt: "CapEff:\t0000000000000001",
    });
  });

  it("shares processes within a pod, and those and the queues of the node, only where it asks", async () => {
    const ofNode = (await shell("readlink /proc/self/ns/pid /proc/self/ns/ipc")).split("\n");
    const containers = ["a", "b"].map((name) => tells(name, "for kind in pid ipc; do busybox readlink /proc/self/ns/$kind; done"));
    const first = { ...tells("first", ""), command: ["sh", "-c", "echo $$$$ > /dev/termination-log"] };
    const [shared, host] = await Promise.all([
      told("shared", { shareProcessNamespace: true, containers: [...containers, first] }),
      told("host", { hostPID: true, hostIPC: true, containers }),
    ]);
    expect(host["a"]?.split("\n")).toEqual(ofNode);
    expect(shared["a"]).toBe(shared["b"]);
    expect(shared["a"]?.split("\n").filter((kind) => ofNode.includes(kind))).toEqual([]);
    expect(Number(shared["first"])).toBeGreaterThan(1);
  });

  it("bounds a pod by its own limit and its overhead, and not at all while an init container has none", async () => {
    const sleeper = (limits?: Record<string, string>) => ({
      name: "app",
      image,
      command: ["sleep", "1000"],
      resources: { ...(limits && { limits }) },
    });
    const small = { memory: "32Mi" };
    await create("whole", { resources: { limits: { memory: "64Mi" } }, overhead: { memory: "8Mi" }, containers: [sleeper()] });
    await create("open", { resources: {}, initContainers: [tells("first", "true")], containers: [sleeper(small)] });
    const limitsOf = async (name: string): Promise<string[]> => {
      await node.until(
        () => node.get<corev1.Pod>("pods", "default", name),
        (pod) => pod?.status?.phase === "Running",
        60_000,
      );
      const files = "-name memory.limit_in_bytes -o -name memory.max";
      const lines = await shell(`find /sys/fs/cgroup -path "*burstable*uid-${name}*" \\( ${files} \\) -exec cat {} +`);
      return lines
        .split("\n")
        .flatMap((line) => (Number(line) < 2 ** 30 ? `${Number(line) / 2 ** 20}Mi` : []))
        .sort();
    };
    expect(await limitsOf("whole")).toEqual(["64Mi", "72Mi"]);
    expect(await limitsOf("open")).toEqual(["32Mi"]);
  });
});
