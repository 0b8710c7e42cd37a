// Tells each node's kubelet the state of its system pods, and stops and starts components as their pods go and come.
//
// Owns:  a socket on each node, the bindings, and a monitor for each running component.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { json } from "node:stream/consumers";
import { messageOf, plural } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import {
  type SystemPodClaim,
  type SystemPodRequest,
  type SystemPodResponse,
  type SystemPodState,
  systemPodSocket,
} from "@lenj/kubelet/system-pods";
import type { appsv1 } from "@lenj/proto/k8s";
import { dnsAddressCount, dnsReplicasOf } from "../../../../topology/addresses.js";
import { dnsDeployment, staticPodsOf } from "../../../../topology/system-pods.js";
import type { ComponentRuns } from "../../../supervision/component-runs.js";
import type { LabSupervisor } from "../../../supervision/drivers/lab-supervisor.js";
import { PodBindings } from "../pod-bindings.js";
import { ComponentMonitor } from "./component-monitor.js";

/** A DNS server keeps answering until the proxies have seen it leave the Service's endpoints. */
const lameDuckMs = 2_000;

export class SystemPodServer {
  readonly #servers = new Map<string, Server>();
  readonly #monitors = new Map<string, { readonly runID: string; readonly monitor: ComponentMonitor }>();
  readonly #bindings: PodBindings;

  constructor(
    private readonly supervisor: LabSupervisor,
    runs: ComponentRuns,
  ) {
    this.#bindings = new PodBindings({
      runs,
      candidatesOf: (node, component) =>
        supervisor.specs
          .filter(({ name, kind }) => (component === "dns" ? kind === "dns" : [component, `${node}/${component}`].includes(name)))
          .map((spec) => supervisor.componentOf(spec)),
      setWanted: (name, isWanted) => supervisor.setWanted(name, isWanted, name.startsWith("dns-") && !isWanted ? lameDuckMs : 0),
    });
  }

  /** Call it before the kubelet starts. */
  async onPoweredOn(node: string, initPid: number): Promise<void> {
    const { specs, config } = this.supervisor;
    const manifests = staticPodsOf(node, specs, config).map((pod) => {
      const uid = createHash("sha256").update(node).update(JSON.stringify(pod)).digest("hex").slice(0, 32);
      return { ...pod, metadata: { ...pod.metadata, uid } };
    });
    const server = createServer((request, response) => {
      json(request)
        .then((body) => this.#sync(node, body as SystemPodRequest))
        .then(
          (states) => response.end(JSON.stringify({ manifests, states } satisfies SystemPodResponse)),
          (error: unknown) => response.writeHead(500).end(messageOf(error)),
        );
    });
    this.#servers.set(node, server);
    await once(server.listen(`/proc/${initPid}/root${systemPodSocket}`), "listening");
  }

  onPoweredOff(node: string): void {
    this.#servers.get(node)?.close();
    this.#servers.delete(node);
  }

  /** All DNS servers start with the lab, although the Deployment may have been scaled down. */
  async onLabReady(client: ApiClient): Promise<void> {
    const deployment = await client.get<appsv1.Deployment>(resources.deployments, dnsDeployment).catch(() => undefined);
    const servers = this.supervisor.specs.filter(({ kind }) => kind === "dns").map(({ name }) => name);
    this.#bindings.stopUnclaimed(servers, deployment?.spec?.replicas ?? servers.length);
  }

  async #sync(node: string, { pods }: SystemPodRequest): Promise<SystemPodResponse["states"]> {
    this.#bindings.sync(node, pods, Date.now());
    return Object.fromEntries(await Promise.all(pods.map(async (claim) => [claim.uid, await this.#observe(claim)])));
  }

  async #observe(claim: SystemPodClaim): Promise<SystemPodState> {
    const { supervisor } = this;
    const runs = this.#bindings.runsOf(claim, Date.now());
    const name = this.#bindings.componentOf(claim.uid)?.name;
    const spec = supervisor.specs.find((one) => one.name === name);
    if (spec === undefined) return { runs, waiting: { reason: "ContainerCreating", message: this.#whyUnbound(claim) } };
    const [run, process, component] = [runs[0], supervisor.process(spec.name), supervisor.componentOf(spec)];
    const state = { process: spec.name, address: component.address, runs };
    if (run === undefined || run.exit !== undefined) {
      if (process.isKeptDown) return { ...state, waiting: { reason: "Held", message: `${name} is held down: \`lenj start ${name}\`` } };
      const waiting = { reason: "CrashLoopBackOff", message: `${name} is restarting after ${process.lastExitOf(spec.name)}` };
      return process.phase === "backoff" && process.record.quickDeaths > 0 ? { ...state, waiting } : state;
    }
    if (this.#monitors.get(spec.name)?.runID !== run.id)
      this.#monitors.set(spec.name, { runID: run.id, monitor: new ComponentMonitor(component, spec, this.supervisor.paths) });
    const [monitor, pid] = [this.#monitors.get(spec.name)?.monitor, process.pid()];
    const usage = pid === undefined ? undefined : monitor?.observeUsage(pid, process.startedAtWallMs);
    const problem = process.phase === "paused" ? `${name} is paused: \`lenj resume ${name}\`` : await monitor?.observeProblem();
    return { ...state, ...(usage && { usage }), ...(problem !== undefined && { problem }) };
  }

  #whyUnbound({ component }: SystemPodClaim): string {
    if (component !== "dns") return "another pod still stands for the node's proxy";
    const servers = plural(dnsReplicasOf(this.supervisor.config), "DNS server");
    return `each of the lab's ${servers} has a pod; \`lenj up --dns-replicas\` sets their number, up to ${dnsAddressCount}`;
  }
}
