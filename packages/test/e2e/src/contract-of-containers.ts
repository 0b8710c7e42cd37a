// Runs the contract of every LabBackend on a Compose lab. deploy/test.sh starts it with the state directory and a pattern for the cases.

import assert from "node:assert/strict";
import { eventually } from "@lenj/base/testing";
import { nameOf } from "@lenj/lab";
import { ContainerEngine } from "@lenj/lab/backends";
import { connectLab, readLab, run, tryRun } from "@lenj/lab/drivers";
import { type ContractCase, contract, type Probe } from "@lenj/lab/testing";

const [state = "", pattern = ""] = process.argv.slice(2);
const stored = readLab(state);
const lab = await connectLab(stored);
const containers = await new ContainerEngine(stored).containers();
const idOf = (name: string): string => containers.find((container) => nameOf(container) === name)?.Id ?? name;
const target = "store-3";

/** Infinity if there is no response within 3 s. */
async function responseMs(): Promise<number> {
  const [url, pki] = [`https://127.0.0.1:${stored.config.ports.stores[2]}/version`, `${stored.paths.pki}/etcd`];
  const { code, stdout } = await tryRun("curl", [
    ...["--silent", "--cacert", `${pki}/ca.crt`, "--cert", `${pki}/client.crt`, "--key", `${pki}/client.key`],
    "--max-time",
    "3",
    "--output",
    "/dev/null",
    "--write-out",
    "%{time_total}",
    url,
  ]);
  return code === 0 ? Number(stdout) * 1_000 : Number.POSITIVE_INFINITY;
}

async function hasRateLimit(): Promise<boolean> {
  const nft = ["run", "--rm", `--network=container:${idOf(target)}`, "--cap-add=NET_ADMIN", "--entrypoint=nft", "lenj:local"];
  return (await run("docker", [...nft, "list", "ruleset"])).includes("limit rate over");
}

const shell = async (host: string, script: string): Promise<string> =>
  (await tryRun("docker", ["exec", idOf(host), "sh", "-c", script])).stdout;
const runs = async (host: string, command: RegExp): Promise<boolean> => command.test(await shell(host, "ps -eo args"));
const isTraced = async (): Promise<boolean> => /TracerPid:\t[1-9]/.test(await shell("store-3", "cat /proc/[0-9]*/status"));
const isUnreachable = async (): Promise<boolean> => (await responseMs()) === Number.POSITIVE_INFINITY;
const probes: Probe[] = [
  { fault: { type: "partition", target }, isInEffect: isUnreachable },
  { fault: { type: "loss", target, lossPercent: 100 }, isInEffect: isUnreachable },
  { fault: { type: "delay", target, delayMs: 200 }, isInEffect: async () => (await responseMs()) >= 400 },
  { fault: { type: "bandwidth", target, rateBits: 1e6 }, isInEffect: hasRateLimit },
  { fault: { type: "stress", target: "node-2", memoryBytes: 2 ** 24 }, isInEffect: () => runs("node-2", /^node .*stress\.js/m) },
  { fault: { type: "io-fault", target: "store-3", delayMs: 5 }, isInEffect: isTraced },
  { fault: { type: "clock-skew", target: "node-2/proxy", skewMs: -5_000 }, isInEffect: () => runs("node-2", /--clock-speed=/) },
  {
    fault: { type: "throttle", target: "node-2/kubelet" },
    isInEffect: async () => (await run("kubectl", ["get", "flowschemas", "-l", "lenj.dev/fault", "-o", "name"])) !== "",
  },
];

const ownCases: ContractCase[] = [
  {
    name: "a node's process stays down until its fault is cleared",
    run: async () => {
      await lab.inject({ type: "kill", target: "node-2/kubelet", hold: true });
      await eventually("its next start to wait", () => runs("node-2", /run\.sh .*programs\/kubelet/));
      assert.equal(await runs("node-2", /^node .*programs\/kubelet/m), false);
      await lab.clear({});
      await eventually("the kubelet", () => runs("node-2", /^node .*programs\/kubelet/m));
    },
  },
  {
    name: "an I/O fault outlasts a restart after SIGTERM",
    run: async () => {
      await lab.inject({ type: "io-fault", target: "store-3", delayMs: 5 });
      await lab.inject({ type: "kill", target: "store-3", signal: "SIGTERM" });
      await eventually("strace to attach again", isTraced);
      await lab.clear({});
      assert.equal(await isTraced(), false);
    },
  },
  {
    name: "a graceful power-off terminates the node's pods",
    run: async () => {
      await eventually("the kubelet to serve", async () =>
        (await tryRun("kubectl", ["get", "--raw", "/api/v1/nodes/node-2/proxy/pods"])).stdout.includes("web-"),
      );
      await lab.inject({ type: "power-off", target: "node-2", graceful: true });
      assert.match(await run("kubectl", ["get", "pods", "-o", "yaml"]), /imminent node shutdown/);
      await lab.clear({});
    },
  },
];

const cases = [...contract, ...ownCases].filter(({ name }) => new RegExp(pattern).test(name));
assert.notEqual(cases.length, 0);
for (const { name, run: check } of cases) {
  await check({ lab, process: "scheduler-1", node: "node-2", probes });
  process.stdout.write(`ok: ${name}\n`);
}
lab.close();
