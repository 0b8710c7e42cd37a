// The operator during one run: starts and restarts its processes as a kubelet would, and records their requests.
//
// Owns:  every replica, which is a process and its proxy; close() ends them.
// R1. A new replica finds no leader election lock, as if its predecessor's lease had expired.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { KubeObject } from "@lenj/client";
import { type Check, CheckError } from "../check.js";
import { OperatorClock } from "../clock/drivers/operator-clock.js";
import { LoopDetector } from "../core/loop-detector.js";
import { isLock, isNoise } from "../core/masks.js";
import type { Recorder } from "../core/recorder.js";
import { formatRequest, type Read, type WatchEvent, type Write } from "../core/trace.js";
import type { Access, ReplicaSetup, Testbed } from "../testbed.js";
import { canObserveChildren, OperatorProcess, prepareLaunch } from "./operator-process.js";
import { type Call, type Decision, FaultProxy } from "./proxy.js";

export interface Replica {
  readonly process: OperatorProcess;
  readonly proxy: FaultProxy;
  readonly setup: ReplicaSetup;
  /** Its distinct requests in this stage. */
  readonly requests: Set<string>;
  hasConnected: boolean;
  /** Its requests wait until it has the wall clock of its predecessor. */
  clockSet?: Promise<void>;
  /** Set for a deposed leader. Its requests wait for this, and it never reaches its lock again. */
  stall?: Promise<void>;
}

/** As `Decision`; the function learns whether the write changed anything. */
export type WriteDecision = Extract<Decision, string | number> | ((code: number, isEffective: boolean) => "drop" | "send") | undefined;

export class PortConflictError extends CheckError {}

const shownFieldsMax = 2;
/** A process that does not sleep for this many polls gets its wall clock with the next skip. */
const clockPollsMax = 500;
const portConflict = /address already in use|EADDRINUSE|Only one usage of each socket address/i;
const crashReason = /^(panic|fatal error|[\w.]*(Error|Exception))\b.*:/;

export class Operator {
  readonly replicas = new Set<Replica>();
  readonly events: WatchEvent[] = [];
  readonly reads: Read[] = [];
  readonly clock: OperatorClock;
  readonly accesses = new Map<string, Access>();
  readonly staleReadable = new Set<string>();
  /** By "RESOURCE/NAME". */
  readonly locks = new Map<string, KubeObject>();
  /** The revision at which each step so far began. */
  readonly stepRevisions = new Map<number, number>();
  loops = new LoopDetector();
  /** Undefined while the operator is down. */
  leader: Replica | undefined;
  step = 0;
  crashCount = 0;
  /** Its leader election may give up if a renewal is late. That of client-go starts its deadline only with each attempt. */
  hasStrictLock = false;
  /** Of requests other than watches, Events and leader election. */
  requestCount = 0;
  /** In real time. */
  lastWriteMs = Number.NEGATIVE_INFINITY;
  onRead: (read: Read) => 500 | undefined = () => undefined;
  onWrite: (write: Write, call: Call, replica: Replica) => Promise<WriteDecision> = async () => undefined;
  #startCount = 0;
  #portConflict: string | undefined;
  #crashReason: string | undefined;
  #log: readonly string[] = [];

  constructor(
    readonly check: Check,
    readonly testbed: Testbed,
    readonly recorder: Recorder,
    readonly directory: string,
  ) {
    const problems = {
      "the check file has `clock: real`": check.clock === "real",
      "a lab runs in real time": !testbed.isVirtual,
      "that needs Linux on x86-64, with the children of a process in /proc": process.arch !== "x64" || !canObserveChildren,
    };
    this.clock = new OperatorClock(Object.entries(problems).find(([, applies]) => applies)?.[0]);
  }

  /** `prepare` runs before the process starts. */
  async start(prepare?: (proxy: FaultProxy) => void): Promise<void> {
    for (const lock of this.locks.values()) await this.testbed.deleteLock(lock);
    const setup = await this.testbed.prepareReplica();
    const proxy = new FaultProxy(this.testbed.upstream, {
      onCall: (call) => this.#onCall(call, replica),
      onEvent: (event) => void (this.#isNoise(event.resource, event.name) || this.events.push(event)),
    });
    prepare?.(proxy);
    const KUBECONFIG = join(this.directory, `operator-${++this.#startCount}.kubeconfig`);
    writeFileSync(KUBECONFIG, await proxy.start(this.testbed.namespace), { mode: 0o600 });
    if (this.#startCount > 1) this.recorder.tell("process", "A new operator process starts");
    this.#crashReason = undefined;
    const launch = await prepareLaunch(this.check, { ...setup.env, KUBECONFIG });
    const process = new OperatorProcess({ ...launch, argv: [...setup.commandPrefix, ...launch.argv] }, (line) => {
      if (portConflict.test(line)) this.#portConflict ??= line;
      if (crashReason.test(line)) this.#crashReason = line;
      this.recorder.tell("log", line);
    });
    const replica: Replica = { process, proxy, setup, requests: new Set(), hasConnected: false };
    this.replicas.add(replica);
    this.leader = replica;
    this.#log = process.log;
    this.recorder.progress++;
  }

  async kill(replica: Replica | undefined = this.leader): Promise<void> {
    if (replica === undefined) return;
    if (replica === this.leader) this.leader = undefined;
    await replica.process.kill();
    replica.proxy.close();
    this.replicas.delete(replica);
  }

  /** Reports a leader that has exited by itself. Throws if the operator cannot run at all. */
  async reap(): Promise<void> {
    if (this.#portConflict !== undefined)
      throw new PortConflictError(
        `The operator cannot listen on its port. Use $(FREE_PORT) for the port in command or env, or disable the listener.\n  ${this.#portConflict}`,
      );
    const exit = this.leader?.process.exit;
    if (exit === undefined) return;
    if (!this.leader?.hasConnected && this.#startCount === 1)
      throw this.failure(
        `The operator exited (${exit}) before it connected to the cluster. Check its command, and that it reads KUBECONFIG.`,
      );
    this.crashCount++;
    const message = `The operator exited (${exit})${this.#crashReason === undefined ? "" : `: ${this.#crashReason}`}`;
    this.recorder.tell("process", message);
    this.recorder.report({ oracle: "crash", subject: "operator", message, fields: [] });
    await this.kill();
  }

  /** Adds what usually explains a failure: denied requests and the end of the log. */
  failure(message: string): CheckError {
    const denied = [...this.accesses.values()].filter(({ isDenied }) => isDenied).map(({ verb, resource }) => `${verb} ${resource}`);
    const forbidden = denied.length > 0 ? [`Forbidden requests: ${[...new Set(denied)].join(", ")}`] : [];
    const log = this.#log.length > 0 ? ["The operator's last output:", ...this.#log.map((line) => `  ${line}`)] : [];
    return new CheckError([message, ...forbidden, ...log].join("\n"));
  }

  async close(): Promise<void> {
    await Promise.all([...this.replicas].map((replica) => this.kill(replica)));
  }

  async #setClock({ process }: Replica, { clientPort }: Call): Promise<void> {
    const { clock } = this;
    // A thread that exits during the observation cuts it short.
    clock.checkConnection([...process.observeUsage().threads, ...process.observeUsage().threads], clientPort);
    for (let polls = 0; clock.skippedMs > 0 && polls < clockPollsMax; polls++) {
      const { isRunnable, threads } = process.observeUsage();
      if (!isRunnable) return clock.skip(threads, 0);
      await sleep(2);
    }
  }

  #isNoise(resource: string, name: string): boolean {
    return /^(events(\.events\.k8s\.io)?|leases\.coordination\.k8s\.io)$/.test(resource) || this.locks.has(`${resource}/${name}`);
  }

  async #onCall(call: Call, replica: Replica): Promise<Decision> {
    const { recorder } = this;
    const { resource, query, body } = call;
    const { verb, name, namespace, subresource, path } = call.info;
    await (replica.clockSet ??= this.#setClock(replica, call));
    replica.hasConnected = true;
    const isRelevant = !this.#isNoise(resource, name);
    await replica.stall;
    if (replica !== this.leader && (replica.stall === undefined || !isRelevant)) return "drop";
    const request = resource === "" ? `${verb} ${path}` : formatRequest({ verb, resource, name, subresource });
    if (isRelevant && !replica.requests.has(request)) recorder.progress++;
    if (isRelevant && verb !== "watch") this.requestCount++;
    replica.requests.add(request);
    const isRead = isRelevant
      ? call.info.isResourceRequest && (verb === "get" || verb === "list")
      : verb === "create" && /^events\b/.test(resource);
    // Reads during the operator's start are not recorded, because exiting is a right response to their failure.
    if (isRead && this.stepRevisions.size > 0) {
      const read = { step: this.step, verb, resource, subresource, name, writeCount: recorder.writes.length };
      const failure = this.onRead(read);
      this.reads.push(read);
      if (failure !== undefined) return failure;
    }
    if (query.get("resourceVersion") === "0" && verb !== "get") this.staleReadable.add(resource);
    const isConditional = verb === "update" || (verb === "patch" && body.includes("resourceVersion"));
    const isByClientGo = call.userAgent.includes(" kubernetes/");
    const { revision } = recorder;
    const write = {
      step: this.step,
      verb,
      resource,
      subresource,
      name,
      namespace,
      isConditional,
      isByClientGo,
      revisionBefore: revision,
      revisionAfter: revision,
    };
    const decision = call.isWrite && isRelevant ? await this.onWrite(write, call, replica) : undefined;
    if (decision !== undefined && typeof decision !== "function") return decision;
    return (code, object) => {
      if (code === 201 && subresource === "") {
        this.testbed.onCreated?.(object);
        recorder.created[object.metadata?.uid ?? ""] = this.step;
      }
      this.#recordAccess(call, code, object);
      this.hasStrictLock ||= isLock(object) && !isByClientGo && !call.userAgent.startsWith("Go-http");
      if (isLock(object) && verb !== "delete") this.locks.set(`${resource}/${object.metadata?.name}`, object);
      if (!isRelevant || isNoise(object)) return "send";
      this.loops.onRequest(namespace ? `${request} in ${namespace}` : request);
      const isEffective = call.isWrite && this.#recordWrite({ ...write, name: name || (object.metadata?.name ?? "") }, code, object);
      return decision?.(code, isEffective) ?? "send";
    };
  }

  #recordAccess({ info }: Call, code: number, status: KubeObject & { message?: string }): void {
    if (!info.isResourceRequest) return;
    const { verb, apiGroup: group, namespace, name } = info;
    const resource = [info.resource, info.subresource].filter(Boolean).join("/");
    // Admission responds with 403 too.
    const isDenied = code === 403 && (status.message?.includes(`cannot ${verb} resource`) ?? true);
    const access = { verb, group, resource, namespace, name, isDenied };
    this.accesses.set(JSON.stringify(access), access);
  }

  /** Returns whether the write changed anything. */
  #recordWrite(write: Write, code: number, object: KubeObject & { items?: KubeObject[] }): boolean {
    const { recorder } = this;
    const isElsewhere = write.namespace && write.namespace !== this.check.namespace && write.resource !== "namespaces";
    const request = formatRequest(write) + (isElsewhere ? ` in ${write.namespace}` : "");
    if (code >= 300) {
      recorder.tell("write", `${request} (failed with ${code})`);
      return false;
    }
    const revision = Number(object.metadata?.resourceVersion ?? 0);
    const isNewer =
      revision > (write.revisionBefore || recorder.initialRevision) && !recorder.writes.some((w) => w.revisionAfter === revision);
    const isAction =
      /^(exec|eviction|binding)$/.test(write.subresource) || (write.verb === "delete" && !object.metadata?.deletionTimestamp);
    if (write.verb === "deletecollection" ? object.items?.length === 0 : !isNewer && !isAction) return false;
    const changed = isAction ? [] : (recorder.changedFields.get(revision) ?? []);
    recorder.writes.push({ ...write, fields: changed.join(), revisionAfter: Math.max(revision, write.revisionBefore) });
    recorder.onEdit(object, changed);
    if (write.verb === "deletecollection") for (const { metadata } of object.items ?? []) recorder.collected.add(metadata?.uid ?? "");
    const shown = changed.length > shownFieldsMax ? [...changed.slice(0, shownFieldsMax), "..."] : changed;
    recorder.tell("write", shown.length === 0 ? request : `${request} (${shown.join(", ")})`);
    if (!isAction) this.loops.onWrite(request, this.clock.nowMs);
    this.lastWriteMs = performance.now();
    return true;
  }
}
