// A lab in this process: @lenj/cluster in real time, with fake nodes. It needs no root, and has no store processes and no Service network.
import { defined, messageOf, SystemClock } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import { type Cluster, type ClusterOptions, startCluster } from "@lenj/cluster";
import { apiFaultTypes, describeCleared, type Fault, type FaultType, settingOf } from "@lenj/faults";
import { LabError, unknownName } from "../../../api/errors.js";
import type { Change, LabClient, LabOperations, ObjectReference } from "../../../api/lab-client.js";
import { LabService } from "../../../api/lab-service.js";
import { recordAnswers } from "../../../events/drivers/record-reactions.js";
import { EventFeed } from "../../../events/event-feed.js";
import type { BackendStatus, FaultHandler, FaultHandlers, LabBackend } from "../../backend.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { finalizeObjects } from "../../finalize-objects.js";

const apiServer = "apiserver-1";
const statusTimeoutMs = 2_000;

export interface InProcessLab {
  readonly lab: LabClient;
  readonly cluster: Cluster;
  close(): Promise<void>;
}

export async function startInProcessLab(options: Pick<ClusterOptions, "nodes" | "seed">): Promise<InProcessLab> {
  const cluster = await startCluster({ ...options, clock: "real", standardStorageClass: "at-start" });
  const clock = new SystemClock();
  const events = new EventFeed(clock);
  const lab = new LabService(new InProcessBackend(cluster), { clock, events });
  const stopRecording = recordAnswers({ client: cluster.client, clock, events, isOwnNode: () => true });
  const close = async (): Promise<void> => {
    lab.close();
    await stopRecording();
    await cluster.close();
  };
  return { lab, cluster, close };
}

class InProcessBackend implements LabBackend {
  readonly name = "in-process";
  readonly faults: FaultHandlers;
  readonly serviceAccountFaults: FaultHandlers = Object.fromEntries(apiFaultTypes.map((type) => [type, this.#handlerOf(type)]));
  readonly operations: Partial<LabOperations> = {
    resume: (target) => this.#end({ type: "pause", target }),
    start: (target) => this.#end({ type: "kill", target }),
    powerOn: (target) => this.#end({ type: "power-off", target }),
  };

  constructor(readonly cluster: Cluster) {
    const types = Object.keys(cluster.faultTargets()) as FaultType[];
    this.faults = Object.fromEntries(types.map((type) => [type, this.#handlerOf(type)]));
  }

  async status(): Promise<BackendStatus> {
    const { client } = this.cluster;
    const listed = await client.list(resources.nodes, { signal: AbortSignal.timeout(statusTimeoutMs) }).catch(() => undefined);
    const isNodeReady = (name: string): boolean => listed?.items.some((node) => node.metadata?.name === name && isReady(node)) === true;
    const faults = this.cluster.faults();
    const hosts = this.#targetsOf("partition");
    return {
      id: this.name,
      phase: "ready",
      processes: this.cluster.components().map((component) => ({ ...component, pid: null })),
      nodes: this.#targetsOf("power-off").map((name) => ({
        name,
        power: this.#isActive({ type: "power-off", target: name }) ? "off" : "on",
        ready: isNodeReady(name),
        address: "",
      })),
      apiAnswers: listed !== undefined,
      cuts: faults.flatMap((fault) => (fault.type === "partition" ? cutsOf(fault, hosts) : [])),
      links: faults.flatMap((fault) => (fault.type === "delay" ? [{ host: fault.target, delayMs: fault.delayMs }] : [])),
      hosts,
    };
  }

  readonly finalizeObjects: NonNullable<LabBackend["finalizeObjects"]> = (objects, clock) =>
    finalizeObjects(this.cluster.client, objects, clock);

  deleteObject(object: ObjectReference): Promise<void> {
    return deleteObject(this.cluster.client, object);
  }

  #handlerOf(type: FaultType): FaultHandler<FaultType> {
    return {
      targets: () => this.#targetsOf(type),
      check: (fault) => this.#check(fault),
      inject: (fault) =>
        this.cluster.inject(fault).catch((error: unknown) => {
          throw isNotFound(error) ? new LabError("NOT_FOUND", error.message) : error;
        }),
      clear: (fault) => this.cluster.clear(fault),
      isActive: (fault) => this.#isActive(fault),
      countHits: (fault) => defined({ hits: this.cluster.countHits(fault) }),
    };
  }

  async #check(fault: Fault): Promise<void> {
    const names = fault.type === "partition" && fault.from !== undefined ? [fault.target, fault.from] : [fault.target];
    // LabService reports unknown names.
    if (!names.every((name) => this.#targetsOf(fault.type).includes(name))) return;
    if (names.length === 2 && !names.includes(apiServer))
      throw new LabError(
        "UNIMPLEMENTED",
        `The in-process backend does not support a partition between ${names.join(" and ")}: its hosts talk only to ${apiServer}`,
      );
    await this.cluster.inject(fault, { dryRun: true }).catch((error: unknown) => {
      throw new LabError("FAILED_PRECONDITION", messageOf(error));
    });
  }

  async #end(fault: Fault): Promise<Change> {
    const targets = this.#targetsOf(fault.type);
    if (!targets.includes(fault.target)) throw unknownName("target", fault.target, targets);
    if (!this.#isActive(fault)) throw new LabError("FAILED_PRECONDITION", `${fault.target} has no ${fault.type} fault`);
    await this.cluster.clear(fault);
    return { subject: fault.target, text: describeCleared(fault) };
  }

  #targetsOf(type: FaultType): string[] {
    return this.cluster.faultTargets()[type] ?? [];
  }

  #isActive(fault: Fault): boolean {
    return this.cluster.faults().some((active) => settingOf(active) === settingOf(fault));
  }
}

function cutsOf({ target, from, oneWay }: Fault<"partition">, hosts: readonly string[]): BackendStatus["cuts"] {
  const others = from === undefined ? hosts.filter((host) => host !== target) : [from];
  return others.map((other) => (oneWay === true ? [target, other, "one-way"] : [target, other]));
}
