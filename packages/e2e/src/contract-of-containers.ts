// Runs the contract of every LabBackend on the Compose lab in the given state directory. deploy/test.sh starts it.
import { once } from "node:events";
import { connect } from "node:net";
import { connectLab } from "@lenj/lab/api/drivers/connect";
import { contract, type Probe } from "@lenj/lab/backends/testing/contract";
import { run } from "@lenj/lab/host/drivers/run";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import { storeAddress, storePorts } from "@lenj/lab/topology/addresses";

const lab = await connectLab(readLab(process.argv[2] ?? ""));
const target = "store-3";

/** Infinity if there is no connection within 2 s. */
async function connectMs(): Promise<number> {
  const startedMs = performance.now();
  const socket = connect(storePorts.client, storeAddress(3));
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(2_000) });
    return performance.now() - startedMs;
  } catch {
    return Number.POSITIVE_INFINITY;
  } finally {
    socket.destroy();
  }
}

async function hasRateLimit(): Promise<boolean> {
  const pid = (await lab.status()).processes.find(({ name }) => name === target)?.pid;
  return (await run("nsenter", [`--target=${pid}`, "--net", "nft", "list", "ruleset"])).includes("limit rate over");
}

const isUnreachable = async (): Promise<boolean> => (await connectMs()) === Number.POSITIVE_INFINITY;
const probes: Probe[] = [
  { fault: { type: "partition", target }, isInEffect: isUnreachable },
  { fault: { type: "loss", target, lossPercent: 100 }, isInEffect: isUnreachable },
  { fault: { type: "delay", target, delayMs: 200 }, isInEffect: async () => (await connectMs()) >= 400 },
  { fault: { type: "bandwidth", target, rateBits: 1e6 }, isInEffect: hasRateLimit },
];

for (const { name, run: check } of contract) {
  await check({ lab, process: "scheduler-1", node: "node-2", probes });
  process.stdout.write(`ok: ${name}\n`);
}
lab.close();
