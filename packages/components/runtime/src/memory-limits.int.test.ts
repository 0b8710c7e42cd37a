// Memory limits on a node without cgroups. Containers run the host's Python.
import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { describeNeeding, eventually } from "@lenj/base/testing";
import { ContainerState, LinuxContainerResources, NamespaceMode, PullImageRequest } from "@lenj/proto/cri";
import { ContractNode, type ContractSandbox } from "./testing/contract/contract-node.js";
import { busyboxImage } from "./testing/contract-images.js";
import { call } from "./testing/cri-client.js";
import { startRegistry } from "./testing/cri-contract.js";
import { createTestNode } from "./testing/node-harness.js";

const limit = (mebibytes: number): LinuxContainerResources =>
  LinuxContainerResources.fromPartial({ memoryLimitInBytes: BigInt(mebibytes * 2 ** 20) });
const python = (code: string): string[] => [
  "/usr/bin/python3",
  "-Sc",
  `import mmap, os, time\nM = 2 ** 20\ndef fill(m):\n  for at in range(0, len(m), 4096): m[at] = 1\n  return m\n${code}`,
];
const hold = (mebibytes: number): string[] => python(`x = b"x" * (${mebibytes} * M); print("held", flush=True); time.sleep(600)`);
const mounts = ["/usr", "/lib", "/lib64"].filter(existsSync).map((path) => ({ hostPath: path, containerPath: path, readonly: true }));
const killed = { reason: "OOMKilled", exitCode: 137 };

describeNeeding(["root", "ip", "nft", "busybox", "python"], "memory limits without cgroups", () => {
  let node: ContractNode;
  let registry: ChildProcess;
  const start = async (command: string[], mebibytes: number, sandbox?: ContractSandbox): Promise<string> =>
    node.start(sandbox ?? (await node.run()), command, {
      mounts,
      linux: { resources: limit(mebibytes), securityContext: { namespaceOptions: { pid: NamespaceMode.CONTAINER } } },
    });
  const holding = async (...args: Parameters<typeof start>): Promise<string> => {
    const id = await start(...args);
    await eventually("the allocation", async () => (await node.log(id)).includes("held"));
    return id;
  };

  beforeAll(async () => {
    const place = await createTestNode();
    const served = await startRegistry(place.enter);
    registry = served.process;
    node = new ContractNode(place, served.images);
    node.inNode("umount", "--lazy", "/sys/fs/cgroup");
    await node.restartRuntime();
    await call(node.client.images, node.client.images.pullImage, PullImageRequest.fromPartial({ image: { image: busyboxImage } }));
  }, 120_000);
  afterEach(() => node.removeAll(), 60_000);
  afterAll(async () => {
    node.close();
    registry.stdin?.end();
    await node.place.close();
  }, 60_000);

  it.each([
    ["a short peak", ["sh", "-c", "x=0123456789abcdef; for i in $(seq 22); do x=$x$x; done"]],
    ["the sum of its processes", python(`os.fork(); os.fork(); x = b"x" * (12 * M); time.sleep(600)`)],
    [
      "pages that are copied on write",
      python("x = fill(bytearray(12 * M)); os.fork(); os.fork(); time.sleep(1); fill(x); time.sleep(600)"),
    ],
    ["shared memory", python("x = fill(mmap.mmap(-1, 48 * M)); time.sleep(600)")],
    ["files in /dev/shm", ["sh", "-c", "dd if=/dev/zero of=/dev/shm/a bs=1M count=48; sleep 600"]],
  ])("kill a container for %s", async (_, command) => expect(await node.exited(await start(command, 32))).toMatchObject(killed), 60_000);

  it.each([
    ["virtual size", "x = mmap.mmap(-1, 512 * M, mmap.MAP_PRIVATE)"],
    ["a mapped file", `f = open("/a", "wb+"); f.truncate(64 * M); x = fill(mmap.mmap(f.fileno(), 0))`],
    [
      "pages that forks share",
      `x = b"x" * (16 * M)\nfor _ in range(40):\n  if os.fork() == 0: time.sleep(0.05); os._exit(0)\n  time.sleep(0.01)`,
    ],
    ["shared memory that forks use", "x = mmap.mmap(-1, 16 * M); os.fork(); os.fork(); fill(x)"],
    [
      "a child of vfork",
      `x = b"x" * (20 * M); os.mkfifo("/p"); os.system("(sleep 1; : > /p) &")
os.posix_spawn("/bin/true", ["true"], {}, file_actions=[(os.POSIX_SPAWN_OPEN, 0, "/p", os.O_RDONLY, 0)])`,
    ],
    ["memory released with MADV_FREE", "x = [mmap.mmap(-1, 8 * M, mmap.MAP_PRIVATE) for _ in range(8)]\nfor m in x: fill(m).madvise(8)"],
  ])(
    "do not count %s against it",
    async (_, code) => {
      expect(await node.exited(await start(python(`${code}\ntime.sleep(0.5)`), 32))).toMatchObject({ reason: "Completed" });
    },
    60_000,
  );

  it("count an exec, also after a restart of the runtime", async () => {
    const id = await holding(hold(16), 32);
    await node.restartRuntime();
    expect((await node.exec(id, hold(16))).exitCode).toBe(137);
    expect(await node.exited(id)).toMatchObject(killed);
  }, 60_000);

  it("follow a resize, and refuse one below the usage", async () => {
    const containerId = await holding(hold(16), 32);
    const resize = (mebibytes: number): Promise<unknown> =>
      call(node.client.runtime, node.client.runtime.updateContainerResources, { containerId, linux: limit(mebibytes), annotations: {} });
    await expect(resize(8)).rejects.toThrow("below current usage");
    await resize(96);
    expect((await node.exec(containerId, python(`x = b"x" * (32 * M); time.sleep(0.5)`))).exitCode).toBe(0);
    await resize(32);
    expect((await node.exec(containerId, hold(32))).exitCode).toBe(137);
  }, 60_000);

  it("kill the largest container of a pod that exceeds its own limit", async () => {
    const sandbox = await node.run({ linux: { resources: limit(32) } });
    const request = { podSandboxId: sandbox.id, resources: limit(64), overhead: undefined };
    await call(node.client.runtime, node.client.runtime.updatePodSandboxResources, request);
    const large = await holding(hold(44), 0, sandbox);
    const small = await start(hold(20), 0, sandbox);
    expect(await node.exited(large)).toMatchObject(killed);
    await eventually("the allocation", async () => (await node.log(small)).includes("held"));
    expect((await node.status(small)).state).toBe(ContainerState.CONTAINER_RUNNING);
  }, 60_000);
});
