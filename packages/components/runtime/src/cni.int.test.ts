// Pods on networks that others configured: Debian's plugins bridge and host-local, and one of the test's own that writes down what it is told.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describeNeeding, eventually } from "@lenj/base/testing";
import { PodSandboxConfig, PodSandboxState } from "@lenj/proto/cri";
import { type CRIClient, call, connectCRI } from "./testing/cri-client.js";
import { createTestNode, startLenjRuntime, type TestNode } from "./testing/node-harness.js";

jest.setTimeout(60_000);

/** Passes on what it got, or fails when it finds a file that says so. */
const witness = `#!${process.execPath}
const { appendFileSync, existsSync, readFileSync } = require("node:fs");
const directory = __dirname;
const input = JSON.parse(readFileSync(0, "utf8"));
const { CNI_COMMAND: command, CNI_CONTAINERID: id, CNI_NETNS: namespace, CNI_IFNAME: link, CNI_ARGS: args } = process.env;
appendFileSync(directory + "/calls", JSON.stringify({ command, id, hasNamespace: existsSync(namespace), link, args, input }) + "\\n");
if (command === "ADD" && existsSync(directory + "/refuse")) {
  console.log(JSON.stringify({ cniVersion: "1.0.0", code: 100, msg: "no more pods", details: "says the test" }));
  process.exit(1);
}
if (command === "ADD") console.log(JSON.stringify(input.prevResult));`;

const networkIn = (directory: string): object => ({
  cniVersion: "1.0.0",
  name: "lenj-test",
  plugins: [
    {
      type: "bridge",
      bridge: "lenj-test0",
      isGateway: true,
      capabilities: { ipRanges: true },
      ipam: { type: "host-local", dataDir: `${directory}/ipam`, routes: [{ dst: "0.0.0.0/0" }] },
    },
    { type: "witness", capabilities: { portMappings: true } },
  ],
});

interface Call {
  readonly command: string;
  readonly id: string;
  readonly hasNamespace: boolean;
  readonly args: string;
  readonly input: { readonly name: string; readonly prevResult?: { readonly ips: readonly object[] }; readonly runtimeConfig?: object };
}

describeNeeding(["root", "ip", "nft", "busybox", "cni"], "a network of CNI plugins", () => {
  let node: TestNode;
  let client: CRIClient;
  let count = 0;
  let flags: readonly string[] = [];
  const directory = (): string => join(node.directory, "cni");

  beforeAll(async () => {
    node = await createTestNode((place) =>
      startLenjRuntime(
        `--cni-conf-dir=${place.directory}/cni/net.d`,
        `--node-cni-conf-dir=${place.directory}/cni/node.d`,
        `--cni-bin-dir=${place.directory}/cni,/usr/lib/cni`,
        ...flags,
      )(place),
    );
    mkdirSync(`${directory()}/net.d`, { recursive: true });
    writeFileSync(`${directory()}/witness`, witness, { mode: 0o755 });
    writeFileSync(`${directory()}/net.d/10-test.conflist`, JSON.stringify(networkIn(directory())));
    await node.startRuntime();
    client = connectCRI(node.socket);
  });
  afterAll(async () => {
    client?.close();
    await node?.close();
  });

  const run = async (): Promise<string> => {
    const config = PodSandboxConfig.fromPartial({
      metadata: { name: `pod-${++count}`, uid: `uid-${count}`, namespace: "default", attempt: 0 },
      portMappings: [{ hostPort: 8080, containerPort: 80 }],
      linux: { cgroupParent: node.cgroupParent },
    });
    return (await call(client.runtime, client.runtime.runPodSandbox, { config, runtimeHandler: "" })).podSandboxId;
  };
  const statusOf = async (podSandboxId: string) =>
    (await call(client.runtime, client.runtime.podSandboxStatus, { podSandboxId, verbose: false })).status;
  const end = async (podSandboxId: string): Promise<void> => {
    await call(client.runtime, client.runtime.stopPodSandbox, { podSandboxId });
    await call(client.runtime, client.runtime.removePodSandbox, { podSandboxId });
  };
  const inNode = (...command: string[]) => spawnSync(node.enter[0] as string, [...node.enter.slice(1), ...command], { encoding: "utf8" });
  const restart = async (): Promise<void> => {
    client.close();
    await node.killRuntime();
    await node.startRuntime();
    client = connectCRI(node.socket);
  };
  const conditionOf = async (wanted: string) =>
    (await call(client.runtime, client.runtime.status, { verbose: false })).status?.conditions.find(({ type }) => type === wanted);
  const ipOf = async (id: string): Promise<string> => (await statusOf(id))?.network?.ip ?? "";
  const calls = (): Call[] =>
    readFileSync(`${directory()}/calls`, "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Call);

  it("puts pods on it, tells each plugin what it may know, and takes them off again", async () => {
    const ids = [await run(), await run()];
    const addresses = await Promise.all(ids.map(async (id) => (await statusOf(id))?.network?.ip ?? ""));
    for (const address of addresses) {
      expect(address).toMatch(/^10\.244\.7\.\d+$/);
      expect(inNode("busybox", "ping", "-c1", "-W2", address).status).toBe(0);
    }
    expect(new Set(addresses).size).toBe(2);
    const [added] = calls();
    expect(added).toMatchObject({
      command: "ADD",
      id: ids[0],
      hasNamespace: true,
      args: `IgnoreUnknown=1;K8S_POD_NAMESPACE=default;K8S_POD_NAME=pod-1;K8S_POD_INFRA_CONTAINER_ID=${ids[0]};K8S_POD_UID=uid-1`,
      input: {
        name: "lenj-test",
        prevResult: { ips: [{ address: `${addresses[0]}/24` }] },
        runtimeConfig: { portMappings: [{ hostPort: 8080, containerPort: 80, protocol: "tcp", hostIP: "" }] },
      },
    });
    for (const id of ids) await end(id);
    const ended = calls().filter(({ command }) => command === "DEL");
    expect(ended.map(({ id, hasNamespace, input }) => [id, hasNamespace, input.prevResult?.ips.length])).toEqual(
      ids.map((id) => [id, true, 1]),
    );
    for (const address of addresses) expect(inNode("ls", `${directory()}/ipam/lenj-test`).stdout).not.toContain(address);
  });

  it("says why a pod cannot have it, and leaves nothing of the attempt", async () => {
    writeFileSync(`${directory()}/refuse`, "");
    await expect(run()).rejects.toThrow('plugin type="witness" failed (add): no more pods; says the test');
    rmSync(`${directory()}/refuse`);
    expect(calls().at(-1)?.command).toBe("DEL");
    expect((await call(client.runtime, client.runtime.listPodSandbox, {})).items).toEqual([]);
    expect(inNode("ls", `${directory()}/ipam/lenj-test`).stdout).not.toMatch(/10\.244/);
  });

  it("is looked at when the runtime comes back: a pod that lost its link is not ready any more", async () => {
    const [whole, broken] = [await run(), await run()];
    const { ip = "" } = (await statusOf(broken))?.network ?? {};
    const namespaces = `${node.directory}/state/runtime/netns`;
    expect(inNode("nsenter", `--net=${namespaces}/${broken}`, "ip", "link", "delete", "eth0")).toMatchObject({ status: 0, stderr: "" });
    await restart();
    await eventually("the broken pod to be found", async () => (await statusOf(broken))?.state === PodSandboxState.SANDBOX_NOTREADY);
    await eventually("the other to be looked at", () => calls().some(({ command, id }) => command === "CHECK" && id === whole));
    expect((await statusOf(whole))?.state).toBe(PodSandboxState.SANDBOX_READY);
    for (const id of [whole, broken]) await end(id);
    expect(inNode("ls", `${directory()}/ipam/lenj-test`).stdout).not.toContain(ip);
  });

  it("gives way to the runtime's own where no configuration is left, and a broken one is told", async () => {
    rmSync(`${directory()}/net.d/10-test.conflist`);
    const before = calls().length;
    const id = await run();
    expect((await statusOf(id))?.network?.ip).toMatch(/^10\.244\.7\./);
    await end(id);
    expect(calls()).toHaveLength(before);
    writeFileSync(`${directory()}/net.d/5-broken.conflist`, "{}");
    await expect(run()).rejects.toThrow("5-broken.conflist: it has no name");
    expect(await conditionOf("NetworkReady")).toMatchObject({ status: false, message: expect.stringContaining("it has no name") });
    rmSync(`${directory()}/net.d/5-broken.conflist`);
  });

  const builtInFile = (): string => `${directory()}/node.d/10-lenj.conflist`;
  const readBuiltIn = () => JSON.parse(readFileSync(builtInFile(), "utf8")) as { plugins: object[] };

  it("calls a plugin that has added itself to the built-in network, also after a restart", async () => {
    const list = readBuiltIn();
    writeFileSync(builtInFile(), JSON.stringify({ ...list, plugins: [...list.plugins, { type: "witness" }] }));
    await restart();
    const id = await run();
    const ip = await ipOf(id);
    expect(inNode("busybox", "ping", "-c1", "-W2", ip).status).toBe(0);
    expect(calls().at(-1)).toMatchObject({
      command: "ADD",
      id,
      hasNamespace: true,
      input: { prevResult: { ips: [{ address: `${ip}/32` }] } },
    });
    expect(inNode("nft", "list", "table", "ip", "lenj-hostports").stdout).toContain(`${ip}:80`);
    expect(await conditionOf("SinglePodNetwork")).toBeUndefined();
    await end(id);
    expect(calls().at(-1)).toMatchObject({ command: "DEL", id, hasNamespace: true });
    expect(inNode("ip", "route").stdout).not.toContain(`${ip} `);
    writeFileSync(builtInFile(), JSON.stringify(list));
  });

  it("shares the built-in network's addresses with the real plugins that its file names", async () => {
    await restart();
    const ids = [await run()];
    const { plugins, ...list } = readBuiltIn();
    writeFileSync(`${directory()}/node.d/00-wrapper.conflist`, JSON.stringify({ ...list, plugins: [{ ...plugins[0], mtu: 1400 }] }));
    ids.push(await run());
    expect(inNode("ip", "link").stdout).toContain("mtu 1400");
    rmSync(`${directory()}/node.d/00-wrapper.conflist`);
    ids.push(await run());
    expect(await Promise.all(ids.map(ipOf))).toEqual(["10.244.7.2", "10.244.7.3", "10.244.7.4"]);
    for (const id of ids) await end(id);
    expect(inNode("ls", `${node.directory}/state/runtime/ipam/lenj`).stdout).not.toMatch(/10\.244/);
  });

  it("reports a configuration that the built-in network hides", async () => {
    writeFileSync(`${directory()}/node.d/20-late.conflist`, JSON.stringify(networkIn(directory())));
    expect(await conditionOf("SinglePodNetwork")).toMatchObject({ status: false, message: expect.stringContaining("20-late.conflist") });
  });

  it("has no network until a plugin is there, if the built-in one is off", async () => {
    rmSync(`${directory()}/node.d`, { recursive: true });
    flags = ["--built-in-network="];
    await restart();
    expect(await conditionOf("NetworkReady")).toMatchObject({ status: false, reason: "NetworkPluginNotReady" });
    await expect(run()).rejects.toThrow("cni plugin not initialized");
    mkdirSync(`${directory()}/node.d`);
    writeFileSync(`${directory()}/node.d/20-late.conflist`, JSON.stringify(networkIn(directory())).replace("portMappings", "other"));
    expect([(await conditionOf("NetworkReady"))?.status, await conditionOf("SinglePodNetwork")]).toEqual([true, undefined]);
    const id = await run();
    expect(inNode("nft", "list", "ruleset").stdout).not.toContain("8080");
    await end(id);
  });
});
