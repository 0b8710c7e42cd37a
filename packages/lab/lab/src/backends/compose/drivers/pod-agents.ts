// Faults on the pods of a Compose lab. An agent in each node's container (pod-agent.ts) injects them as a namespaces lab does.
//
// Owns:  the `docker exec` of each agent, from its first use until this process or the node exits.

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { getOrInsert } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { Fault, FaultCaveats, PodSelection } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { LabError } from "../../../api/errors.js";
import { type HitCounters, type ObjectFaultHandlers, PartialChangeError } from "../../backend.js";
import { mapInjectors } from "../../faults/pods/drivers/injectors.js";
import { defaultPeerGroups } from "../../faults/pods/drivers/peers.js";
import { agoMsOf } from "../../faults/pods/drivers/pod-faults.js";
import { readPod } from "../../faults/pods/drivers/running-pod.js";
import { selectPods } from "../../faults/pods/drivers/select-pods.js";
import { type Container, isNode } from "../status.js";
import type { ContainerEngine } from "./engine.js";
import type { AgentMessage, AgentRequest } from "./pod-agent.js";

/** deploy/node.sh runs in mount and cgroup namespaces of its own. */
const startScript = `set -- $(ps -eo pid,args | grep 'node[.]sh inside'); exec nsenter --target="$1" --mount --cgroup --wd \
  node dist/programs/lab-deploy.js pod-agent --kubeconfig=/credentials/kubeconfigs/admin-inside`;
/** A paused node does not respond. */
const responseMsMax = 90_000;

/** As the agent last reported it. A paused node could not respond to a request. */
interface Injection {
  readonly agent: Agent;
  readonly key: number;
  hits: HitCounters;
  caveats?: FaultCaveats;
  signalledMs?: number;
  endReason?: string | undefined;
}

export class PodAgents {
  /** By container ID. */
  readonly #agents = new Map<string, Agent>();
  readonly #injections = new WeakMap<Fault, Injection>();
  #keyCount = 0;

  constructor(
    readonly engine: ContainerEngine,
    readonly client: ApiClient,
  ) {}

  readonly handlers: ObjectFaultHandlers = mapInjectors((injector) => ({
    check: (fault) => injector.check?.(fault, { peerGroups: defaultPeerGroups }),
    inject: async (fault) => {
      const agent = this.#agentOf(await readPod(this, fault.target), await this.#nodes());
      const injection = { agent, key: ++this.#keyCount, hits: {} };
      this.#injections.set(fault, injection);
      agent.injections.set(injection.key, injection);
      await agent.request({ verb: "inject", key: injection.key, fault });
    },
    clear: async (fault) => {
      const { agent, key = 0 } = this.#injections.get(fault) ?? {};
      if (agent?.injections.has(key)) await agent.request({ verb: "clear", key, fault });
      agent?.injections.delete(key);
    },
    isActive: (fault) => this.#injections.get(fault)?.endReason === undefined,
    explainEnd: (fault) => this.#injections.get(fault)?.endReason,
    caveatsOf: (fault) => this.#injections.get(fault)?.caveats,
    signalledAgoMs: (fault) => agoMsOf(this.#injections.get(fault)?.signalledMs),
    countHits: (fault) => this.#injections.get(fault)?.hits ?? {},
  }));

  async select(selection: PodSelection): Promise<string[]> {
    const nodes = await this.#nodes();
    return await selectPods(
      {
        client: this.client,
        hasNode: (name) => nodes.has(name),
        exec: (...args) => this.#agentOf(args[0], nodes).request({ verb: "exec", args }),
      },
      selection,
    );
  }

  async #nodes(): Promise<Map<string, Container>> {
    const running = (await this.engine.containers()).filter((container) => isNode(container) && container.State.Status === "running");
    return new Map(running.map((container) => [container.Config.Hostname, container]));
  }

  #agentOf({ metadata, spec }: corev1.Pod, nodes: ReadonlyMap<string, Container>): Agent {
    const node = nodes.get(spec?.nodeName ?? "");
    if (node === undefined) throw new Error(`Pod ${metadata?.name} is not on a running node of the lab`);
    return getOrInsert(this.#agents, node.Id, () => new Agent(node, () => this.#agents.delete(node.Id)));
  }
}

class Agent {
  /** Those that have not ended, by key. */
  readonly injections = new Map<number, Injection>();
  readonly #pending = new Map<number, (result: string | Error) => void>();
  readonly #child: ChildProcessWithoutNullStreams;
  #requestCount = 0;
  #exit: Error | undefined;

  constructor(
    readonly node: Container,
    onExit: () => void,
  ) {
    this.#child = spawn("docker", ["exec", "--interactive", node.Id, "sh", "-c", startScript], { windowsHide: true });
    let complaint = "";
    const note = (text: unknown): void => {
      complaint = `${complaint}${text}`.slice(-500);
    };
    this.#child.stdin.on("error", () => {}); // It has exited.
    this.#child.stderr.on("data", note);
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      try {
        this.#onMessage(JSON.parse(line) as AgentMessage);
      } catch {
        note(line); // Docker prints some of its errors here.
      }
    });
    this.#child.on("error", note).once("close", () => {
      onExit();
      for (const injection of this.injections.values()) injection.endReason = "its node has stopped";
      this.injections.clear();
      this.#exit = new Error(`The fault agent on ${node.Config.Hostname} has exited. ${complaint}`.trim());
      for (const settle of this.#pending.values()) settle(this.#exit);
    });
  }

  request(request: AgentRequest): Promise<string> {
    if (this.#exit !== undefined) return Promise.reject(this.#exit);
    const id = ++this.#requestCount;
    return new Promise((resolve, reject) => {
      const settle = (result: string | Error): void => {
        clearTimeout(timer);
        this.#pending.delete(id);
        if (typeof result === "string") resolve(result);
        else reject(result);
      };
      // The agent may still execute the request later.
      const timer = setTimeout(() => settle(new PartialChangeError(`${this.node.Config.Hostname} does not respond`)), responseMsMax);
      this.#pending.set(id, settle);
      this.#child.stdin.write(`${JSON.stringify({ id, ...request })}\n`);
    });
  }

  #onMessage(message: AgentMessage): void {
    if ("key" in message) {
      Object.assign(this.injections.get(message.key) ?? {}, message, { signalledMs: agoMsOf(message.signalledAgoMs) });
      if (message.endReason !== undefined) this.injections.delete(message.key);
    } else
      this.#pending.get(message.id)?.(
        message.error === undefined ? (message.output ?? "") : new LabError(message.error.code, message.error.message),
      );
  }
}
