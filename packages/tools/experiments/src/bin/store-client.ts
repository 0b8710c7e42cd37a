// The built-in client of `load.stores`: adds numbers to a set until its standard input is closed, and then reads the set.
//
// An open connection outlives a failover and the loss of all endpoints, so the client keeps moving to a new one.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@lenj/base";
import { etcdSet } from "../stores/drivers/etcd.js";
import { natsSet } from "../stores/drivers/nats.js";
import { postgresSet } from "../stores/drivers/postgres.js";
import { redisSet } from "../stores/drivers/redis.js";
import type { ConnectOptions, StoreAccess, StoredSet } from "../stores/store.js";

const [addEveryMs, retryMs] = [20, 200];
const readMsMax = 15_000;
const [renewEveryMs, renewAttempts] = [1_000, 2];
const readAttemptsMsMax = 40_000;
/** They miss one of three members in less than 1% of the runs. */
const sampledConnections = 12;

const [host = "", port] = (process.env["STORE_ADDRESS"] ?? "").split(":");
const access = JSON.parse(process.env["STORE_ACCESS"] ?? "") as StoreAccess;
const { timeoutMs: callMsMax = 3_000 } = access;
const options: ConnectOptions = { ...access, host, port: Number(port), name: `lenj_${randomUUID().slice(0, 8)}` };
const create = { postgres: postgresSet, redis: redisSet, etcd: etcdSet, nats: natsSet }[access.kind];
const report = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`);
let set: StoredSet | undefined;
/** Takes the place of `set` before the next operation. Without a connection, that operation must connect by itself. */
let successor: { readonly set?: StoredSet } | undefined;

function within<T>(limitMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`no response within ${limitMs / 1_000} s`)), limitMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Runs beside the operations, so that it does not add to their latency. */
async function renew(): Promise<void> {
  let next: typeof successor = {};
  for (let count = 0; count < renewAttempts && next.set === undefined; count++) {
    const candidate = create(options);
    await within(callMsMax, candidate.connect()).then(() => (next = { set: candidate }), candidate.close);
  }
  successor?.set?.close();
  successor = next;
}

/** After a failure, the next operation starts from the beginning, because the set may be gone. */
function switchConnection(): void {
  if (successor === undefined) return;
  (set ?? successor.set)?.close();
  [set, successor] = [set && successor.set, undefined];
}

/** Resolves with whether it succeeded. A failure ends the connection, so that the next operation may reach another member. */
async function perform(f: "add" | "read", value?: number): Promise<boolean> {
  switchConnection();
  report({ type: "invoke", f, value });
  let isSent = false;
  try {
    if (set === undefined) {
      set = create(options);
      await within(callMsMax, set.connect().then(set.create));
    }
    isSent = true;
    report({ type: "ok", value: value === undefined ? await within(readMsMax, set.read()) : await within(callMsMax, set.add(value)) });
    return true;
  } catch (error) {
    report({ type: isSent && f === "add" ? "unknown" : "fail", error: messageOf(error) });
    set?.close();
    set = undefined;
    await sleep(retryMs);
    return false;
  }
}

async function keepRenewing(): Promise<void> {
  while (await sleep(renewEveryMs).then(() => !process.stdin.readableEnded)) await renew();
}

/** Throws if a sound store would refuse some of the writes, for which the verdict would blame the faults. */
async function checkAddress(): Promise<void> {
  const roles = new Set<string | undefined>();
  for (let count = 0; count < sampledConnections && !roles.has(undefined); count++) {
    const sample = create(options);
    roles.add(
      await within(
        callMsMax,
        sample.connect().then(() => sample.readRole?.()),
      ).catch(() => undefined),
    );
    sample.close();
  }
  if (roles.has("Redis Cluster"))
    throw new Error("the built-in client does not support Redis Cluster. Use a client of your own, in a pod.");
  const other = roles.has("Redis Sentinel") ? "Redis Sentinel" : roles.has("primary") && roles.has("replica") && "read-only replicas too";
  if (other) throw new Error(`its address leads to ${other}. Name a Service that selects only the primary.`);
}

async function main(): Promise<void> {
  process.stdin.resume();
  let value = 1;
  do await checkAddress();
  while (!(await perform("add", value++)) && !process.stdin.readableEnded);
  void keepRenewing();
  for (; !process.stdin.readableEnded; value++) if (await perform("add", value)) await sleep(addEveryMs);
  await renew();
  const deadlineMs = performance.now() + readAttemptsMsMax;
  while (!(await perform("read")) && performance.now() < deadlineMs);
  // What it leaves behind does not change the verdict.
  if (set !== undefined) await within(callMsMax, set.remove()).catch(() => {});
}

// Connections that hang must not keep it running.
void main().then(
  () => process.stdout.write("", () => process.exit()),
  (error: unknown) => process.stderr.write(messageOf(error), () => process.exit(1)),
);
