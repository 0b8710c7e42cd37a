// The built-in client of `load.stores`: adds numbers to a set until its standard input is closed, and then reads the set.
//
// An open connection outlives a failover and the loss of all endpoints, so the client keeps moving to a new one.
// Its writes avoid a dead endpoint, as a real client's would, so it also reports whether new connections succeed.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@lenj/base";
import { successesMin } from "../run/sampler.js";
import { etcdSet } from "../stores/drivers/etcd.js";
import { natsSet } from "../stores/drivers/nats.js";
import { postgresSet } from "../stores/drivers/postgres.js";
import { redisSet } from "../stores/drivers/redis.js";
import {
  type ConnectionLine,
  type ConnectOptions,
  removedNote,
  type StoreAccess,
  type StoredSet,
  sampledConnections,
  unreadNote,
  type Written,
  writingNote,
} from "../stores/store.js";

const [addEveryMs, retryMs] = [20, 200];
const readMsMax = 15_000;
const [renewEveryMs, renewAttempts] = [1_000, 2];
const readAttemptsMsMax = 40_000;
const [searchMsMax, catchUpMsMax] = [5_000, 10_000];
/** An operator may create the user a moment after the server is ready. */
const refusedMsMax = 15_000;
const refusedCredentials = /password authentication failed|client password must be|WRONGPASS|NOAUTH|Authorization Violation/;

const [host = "", port] = (process.env["STORE_ADDRESS"] ?? "").split(":");
const access = JSON.parse(process.env["STORE_ACCESS"] ?? "") as StoreAccess;
const { timeoutMs: callMsMax = 3_000 } = access;
const options: ConnectOptions = { ...access, host, port: Number(port), name: `lenj_${randomUUID().slice(0, 8)}` };
const create = { postgres: postgresSet, redis: redisSet, etcd: etcdSet, nats: natsSet }[access.kind];
const report = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`);
const log = (text: string): boolean => process.stderr.write(`${text}\n`);
const acknowledged: number[] = [];
const written: Written = { attempts: 0, sequences: [] };
let lastError = "";
let lastRead: readonly number[] = [];
let haveMembersDiverged = false;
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

async function add(to: StoredSet, value: number): Promise<void> {
  written.attempts++;
  const sequence = await within(callMsMax, to.add(value));
  acknowledged.push(value);
  if (sequence !== undefined) written.sequences.push(sequence);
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
    if (value === undefined) lastRead = await within(readMsMax, set.read(written));
    else await add(set, value);
    report({ type: "ok", ...(value === undefined && { value: lastRead }) });
    return true;
  } catch (error) {
    lastError = messageOf(error);
    report({ type: isSent && f === "add" ? "unknown" : "fail", error: lastError });
    set?.close();
    set = undefined;
    await sleep(retryMs);
    return false;
  }
}

async function keepRenewing(): Promise<void> {
  while (await sleep(renewEveryMs).then(() => !process.stdin.readableEnded)) await renew();
}

/** Resolves with whether it succeeded. */
async function sampleConnection(): Promise<boolean> {
  const [sample, sinceMs] = [create(options), performance.now()];
  const error = await within(callMsMax, sample.connect()).then(() => undefined, messageOf);
  sample.close();
  report({ lenjConnectMs: Math.round(performance.now() - sinceMs), ...(error !== undefined && { error }) } satisfies ConnectionLine);
  return error === undefined;
}

/** Samples more often after a failure, until the successes are more than chance. One at a time, so as not to burden a slow store. */
async function keepSampling(): Promise<void> {
  let successes = successesMin;
  while (await sleep(successes < successesMin ? retryMs : renewEveryMs).then(() => !process.stdin.readableEnded))
    successes = (await sampleConnection()) ? successes + 1 : 0;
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

const isComplete = (values: readonly number[], found = new Set(values)): boolean => acknowledged.every((value) => found.has(value));

/** A replica that only lags gets time to catch up. */
async function staysIncomplete(sample: StoredSet): Promise<boolean> {
  await within(callMsMax, sample.create?.() ?? Promise.resolve());
  for (const deadlineMs = performance.now() + catchUpMsMax; performance.now() < deadlineMs; await sleep(retryMs))
    if (isComplete(await within(readMsMax, sample.read(written)))) return false;
  return true;
}

const noteUnread = (error: unknown): undefined => void log(unreadNote + messageOf(error));

async function findIncompleteMember(): Promise<StoredSet | undefined> {
  const deadlineMs = performance.now() + searchMsMax;
  for (let count = 0; count < 2 * sampledConnections && performance.now() < deadlineMs; count++) {
    const sample = create(options);
    // The samples of connections report a member that is down.
    const isConnected = await within(callMsMax, sample.connect()).then(
      () => true,
      () => false,
    );
    if (isConnected && (await staysIncomplete(sample).catch(noteUnread))) return sample;
    sample.close();
  }
  return undefined;
}

/** One read proves only what one member has. If another lacks a write, the last read of the history is from that one. */
async function readBack(): Promise<void> {
  const deadlineMs = performance.now() + readAttemptsMsMax;
  while (!(await perform("read"))) if (performance.now() >= deadlineMs) return;
  if (!isComplete(lastRead)) return;
  const other = await within(Math.max(1, deadlineMs - performance.now()), findIncompleteMember()).catch(noteUnread);
  if (other === undefined) return;
  [successor, haveMembersDiverged] = [{ set: other }, true];
  await perform("read");
}

async function removeOverNewConnection(): Promise<void> {
  const fresh = create(options);
  await within(callMsMax, fresh.connect().then(fresh.remove));
}

/** Resolves with the next value to add. */
async function addFirst(): Promise<number> {
  let refusedSinceMs: number | undefined;
  for (let value = 1; ; value++) {
    await checkAddress();
    if ((await perform("add", value)) || process.stdin.readableEnded) return value + 1;
    refusedSinceMs = refusedCredentials.test(lastError) ? (refusedSinceMs ?? performance.now()) : undefined;
    if (refusedSinceMs !== undefined && performance.now() - refusedSinceMs > refusedMsMax)
      throw new Error(`the store refuses its credentials (${lastError}). Check \`user\`, and \`password\` or \`passwordFrom\`.`);
  }
}

async function main(): Promise<void> {
  process.stdin.resume();
  let value = await addFirst();
  log(writingNote + options.name);
  void keepRenewing();
  void keepSampling();
  for (; !process.stdin.readableEnded; value++) if (await perform("add", value)) await sleep(addEveryMs);
  for (let count = 0; count < sampledConnections && (await sampleConnection()); count++);
  await renew();
  await readBack();
  // What it leaves behind does not change the verdict.
  const outcome = haveMembersDiverged ? "the members differ, and it was removed from only one" : removedNote + options.name;
  const removal = set === undefined ? removeOverNewConnection() : within(callMsMax, set.remove()).catch(removeOverNewConnection);
  log(await removal.then(() => outcome, messageOf));
}

// Connections that hang must not keep it running.
void main().then(
  () => process.stdout.write("", () => process.exit()),
  (error: unknown) => process.stderr.write(messageOf(error), () => process.exit(1)),
);
