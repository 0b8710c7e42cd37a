// The thread that serves one volume. It ends with a `cut` or `close` command.
//
// FUSE does not tell its server about sync and syncfs. The holder therefore keeps one page of a hidden file dirty, the sentinel.
// W1. When the kernel writes the sentinel back, everything is synced: after a sync, and also when the page has expired.
// W2. Changes wait until the sentinel is dirty again, so no sync can go unnoticed.
// W3. After `halt`, changes and fsyncs wait. They fail on a signal only after `release`, because a real disk never returns EINTR.
// W4. An fsync saves nothing until it returns, so a cut during it can still tear its data.
// W5. A writeback includes the mapped pages that follow the sentinel, until they pause or the holder has drained all files.
import { type BigIntStats, fdatasyncSync, fsyncSync, readSync } from "node:fs";
import { constants } from "node:os";
import { receiveMessageOnPort, workerData } from "node:worker_threads";
import { DiskCache } from "../core/disk-cache.js";
import { type ByteRange, pageBytes } from "../core/unsynced-file.js";
import { encodeEntry, encodeOpened, encodeStat, FileSystem, needsDisk, type Response } from "../drivers/file-system.js";
import { findMsyncCall } from "../drivers/msync.js";
import {
  decodeNames,
  decodeRequest,
  encode,
  errorNumberOf,
  failure,
  isWriteback,
  opcodes,
  type Request,
  readLong,
  reply,
  rootID,
  writeBytesMax,
} from "../drivers/protocol.js";
import { SyncRanges } from "../drivers/sync-ranges.js";
import { errorOf } from "../drivers/system-calls.js";
import type { Command, Notice, Outcome, Synced, WorkerOptions } from "../drivers/worker-protocol.js";

/** Mapped pages that arrive this soon after the sentinel, or after the previous such page, belong to the same writeback. */
const [firstPageMsMax, nextPageMsMax] = [1_000, 250];
/** After an fsync as fast as this, the next runs in this thread unless much was written. Handing it over would take as long. */
const [inlineMsMax, inlineBytesMax] = [1, 2 ** 20];

const { directory, device, sentinel, port } = workerData as WorkerOptions;
let writtenBackMs: number | undefined;
let haltedMs = 0;
const cache = new DiskCache(() => (writtenBackMs = performance.now()));
const fileSystem = new FileSystem(directory, cache);
const { inodes } = fileSystem;
/** By node ID: the files whose writebacks fail. */
const failing = new Map<number, { readonly errno: number; hasFailed?: true }>();
const sentinelID = 2 ** 40;
const sentinelStats = {
  ...inodes.get(rootID).stat(),
  mode: 0o100600n,
  nlink: 1n,
  size: BigInt(pageBytes),
  uid: 0n,
  gid: 0n,
} as BigIntStats;
const notify = (notice: Notice): void => port.postMessage(notice);
const waiting = new Map<bigint, Request>();
/** Each fsync in progress. */
const syncing = new Map<bigint, { readonly nodeID: number; readonly range: ByteRange | undefined }>();
const ranges = new SyncRanges();
/** The kernel interrupts a request only once. */
const interrupted = new Set<bigint>();
let [lastSyncMs, bytesSinceSync] = [0, 0];
let state: "running" | "halted" | "released" | "closed" = "running";
/** How often the sentinel was written back and has not been dirtied again. */
let cleanings = 0;
let writeback = { number: 0, untilMs: 0, isDraining: false };
/** Until then, no fdatasync pays for the check whether it is an msync. */
let hasMappedWrites = false;

function runCommands(): void {
  for (let next = receiveMessageOnPort(port); next !== undefined && state !== "closed"; next = receiveMessageOnPort(port))
    if (next.message.type === "synced") onSynced(next.message as Synced);
    else notify({ type: "done", ...run(next.message as Command) });
  for (const unique of interrupted) interrupt(unique);
}

function onSynced({ unique, tookMs, range }: Omit<Synced, "type">): void {
  const synced = syncing.get(unique);
  if (synced !== undefined) cache.sync(inodes.get(synced.nodeID), range ?? synced.range); // W4
  syncing.delete(unique);
  lastSyncMs = tookMs;
}

function startSync({ unique, nodeID, threadID }: Request, sync: NonNullable<Response["sync"]>, range: ByteRange | undefined): void {
  const msync = hasMappedWrites && sync.isDataOnly ? findMsyncCall(threadID) : undefined;
  const [isInline, sinceMs] = [msync === undefined && lastSyncMs < inlineMsMax && bytesSinceSync < inlineBytesMax, performance.now()];
  bytesSinceSync = 0;
  if (isInline) (sync.isDataOnly ? fdatasyncSync : fsyncSync)(sync.fd);
  else notify({ type: "fsync", unique, msync, ...sync });
  syncing.set(unique, { nodeID, range });
  runCommands();
  if (!isInline || state !== "running") return;
  onSynced({ unique, tookMs: performance.now() - sinceMs });
  reply(device, unique, []);
}

function run(command: Command): Outcome {
  if (command.type === "fail" || command.type === "drop") return runOnFile(command);
  if (command.type === "dirtied") cleanings--;
  else if (command.type === "drained" && command.writeback === writeback.number) writeback.untilMs = 0;
  else if (command.type === "syncAll") cache.syncAll();
  else if (command.type === "cut" || command.type === "close") state = "closed";
  else if (command.type === "halt" && state === "running") [state, haltedMs] = ["halted", performance.now()];
  else if (command.type === "release" && state === "halted") state = "released";
  if (command.type !== "cut") return {};
  const age = writtenBackMs === undefined ? {} : { writtenBackAgoMs: Math.max(0, Math.round(haltedMs - writtenBackMs)) };
  return { loss: { ...cache.cut(command.seed, command.mode), ...age } };
}

function runOnFile(command: Extract<Command, { inode: bigint }>): Outcome {
  const file = inodes.find(command.inode);
  if (file === undefined) return {};
  if (command.type === "fail") {
    if (cache.isDirty(file)) failing.set(file.id, { errno: command.errno });
    return { isDirty: failing.has(file.id) };
  }
  const { hasFailed } = failing.get(file.id) ?? {};
  failing.delete(file.id);
  return hasFailed ? { droppedBytes: cache.drop(file) } : {};
}

function forget(id: number, count: number): void {
  if (id !== sentinelID && id !== rootID) inodes.get(id).release(count);
}

function serveSentinel({ opcode, body }: Request): Response {
  if (opcode === opcodes.getattr || opcode === opcodes.setattr) return { parts: encodeStat(sentinelStats) };
  if (opcode === opcodes.open) return { parts: [encodeOpened(body)] };
  if (opcode === opcodes.read) return { parts: [new Uint8Array(body.readUInt32LE(16))] };
  if (opcode === opcodes.statfs) {
    runCommands();
    return { parts: [new Uint8Array(80)] };
  }
  if (opcode !== opcodes.write) throw failure("ENOSYS");
  cache.syncAll(); // W1
  cleanings++;
  writeback = { number: writeback.number + 1, untilMs: performance.now() + firstPageMsMax, isDraining: false };
  notify({ type: "writeback" });
  return { parts: [encode([], [body.readUInt32LE(16), 0])] };
}

function serveFile(request: Request): Response {
  const failed = isWriteback(request) && failing.get(request.nodeID);
  if (failed) {
    failed.hasFailed = true;
    ranges.onFailedWriteback(request.nodeID);
    throw errorOf("writeback", failed.errno);
  }
  const response = fileSystem.serve(request);
  if (request.opcode === opcodes.write) bytesSinceSync += request.body.length;
  if (isWriteback(request)) onMappedPages(request);
  return response;
}

/** W5 */
function onMappedPages({ nodeID, body }: Request): void {
  hasMappedWrites = true;
  const [nowMs, from] = [performance.now(), readLong(body, 8)];
  if (nowMs >= writeback.untilMs) return;
  cache.sync(inodes.get(nodeID), { from, until: from + body.readUInt32LE(16) });
  writtenBackMs = nowMs;
  // A second sync may be under way unnoticed until the sentinel is dirty again.
  const startsDrain = !writeback.isDraining && cleanings === 0;
  if (startsDrain) notify({ type: "drain", writeback: writeback.number });
  writeback.isDraining ||= startsDrain;
  writeback.untilMs = Math.max(writeback.untilMs, nowMs + nextPageMsMax);
}

function interrupt(unique: bigint): void {
  if (state === "released" && (waiting.delete(unique) || syncing.delete(unique))) reply(device, unique, constants.errno.EINTR);
  if (waiting.has(unique) || syncing.has(unique)) interrupted.add(unique);
  else interrupted.delete(unique);
}

const isHolding = (): boolean => state !== "running" || cleanings > 0;

/** Undefined if there is no reply, or a later one. */
function serve(request: Request): Response | undefined {
  const { opcode, nodeID, body, unique } = request;
  if (opcode === opcodes.forget) forget(nodeID, readLong(body, 0));
  else if (opcode === opcodes.batchForget) for (let at = 8; at < body.length; at += 16) forget(readLong(body, at), readLong(body, at + 8));
  else if (opcode === opcodes.interrupt) interrupt(body.readBigUInt64LE(0));
  else if (nodeID === sentinelID) return serveSentinel(request);
  else if (opcode === opcodes.lookup && nodeID === rootID && decodeNames(body, 0)[0] === sentinel)
    return { parts: encodeEntry(sentinelID, sentinelStats) };
  else if (isHolding() && needsDisk(request)) waiting.set(unique, { ...request, body: Buffer.from(body) });
  else return serveFile(request);
  return undefined;
}

function respondTo(request: Request): void {
  try {
    const response = serve(request);
    const range = response && ranges.onServed(request);
    if (response?.sync) startSync(request, response.sync, range);
    else if (response) reply(device, request.unique, response.parts);
  } catch (error) {
    // A failed rollback must not pass for a cut.
    if (state === "closed") throw error;
    reply(device, request.unique, errorNumberOf(error));
  }
}

const buffer = Buffer.allocUnsafe(writeBytesMax + pageBytes);
const idle = new Int32Array(new SharedArrayBuffer(4));

function receive(): Request | undefined {
  try {
    return decodeRequest(buffer, readSync(device, buffer, 0, buffer.length, null));
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    // EPERM: it is not mounted yet. ENODEV: it is not mounted any more.
    if (!["EPERM", "ENODEV", "ENOENT", "EINTR"].includes(code)) throw error;
    Atomics.wait(idle, 0, 0, 1);
    runCommands();
    return undefined;
  }
}

const isOpen = (): boolean => state !== "closed";

while (isOpen()) {
  const request = receive();
  // The request may follow the reply to one of them.
  if (syncing.size > 0) runCommands();
  if (request !== undefined && isOpen()) respondTo(request);
  for (const [unique, held] of waiting) if (!isHolding() && waiting.delete(unique)) respondTo(held);
}
