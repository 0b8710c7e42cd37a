// A whole node that runs nothing: the real kubelet over a fake runtime.
//
// Owns:  the node's runtime, and the kubelet that lives while the power is on.
// N1. A powered-off node sends no requests. At power-on its kubelet finds its containers exited, as after a reboot.
// N2. A node with nothing to do wakes for its lease only, and every few minutes for its status.
import { type Clock, type Logger, type Random, TaskGroup, whenAborted } from "@lenj/base";
import { type ApiClient, ApiError, intercept } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import {
  type ClusterView,
  Kubelet,
  type KubeletConfig,
  type KubeletPorts,
  ObjectSource,
  PodVolumes,
  podUID,
  summary,
  watchCluster,
} from "@lenj/kubelet";
import type { corev1 } from "@lenj/proto/k8s";
import { annotatedBehaviour, type PodBehaviour } from "./behaviour.js";
import { withDefaultExits } from "./default-exits.js";
import { fakeMeter } from "./fake-meter.js";
import { fakeNodeEvent } from "./fake-node-event.js";
import { fakeProber, withAskedProbes } from "./fake-probes.js";
import { FakeRuntime } from "./fake-runtime.js";
import { fakeFiles, fakeVolumePlace } from "./fake-volumes.js";
import type { GeneratedSecrets } from "./generated-secrets.js";
import { configOf, factsOf, inertPorts, type NodeSettings } from "./node-settings.js";
import { type FakeUsage, fakeUsage } from "./usage.js";

export interface FakeNodeOptions extends NodeSettings {
  /** Asked once a pod; what it leaves open the pod's annotation may say. */
  readonly behaviourOf?: (pod: corev1.Pod) => PodBehaviour;
  /** A pod for which this returns a reason stays Pending, with an event that gives it. */
  readonly refuse?: (pod: corev1.Pod) => string | undefined;
}

export interface FakeNodePorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** What the node sees of the cluster; default: it watches for itself. */
  readonly view?: ClusterView;
  /** Whether the cluster also has real nodes. If so, each new pod gets an event that says that it does not really run. Default: no. */
  readonly hasRealNodes?: () => boolean;
  /** Secrets that pods may mount although they do not exist. Default: none. */
  readonly generatedSecrets?: GeneratedSecrets;
}

export class FakeNode {
  readonly config: KubeletConfig;
  readonly runtime: FakeRuntime;
  readonly #view: ClusterView;
  readonly #tasks = new TaskGroup();
  readonly #behaviours = new Map<string, { readonly behaviour: PodBehaviour; readonly problem?: Error }>();
  #kubelet: Kubelet | undefined;
  #bootedAtMs = 0;
  /** Aborted at power-off. Each boot has its own. */
  #power: AbortController | undefined;
  #ending: Promise<void> = Promise.resolve();

  constructor(
    readonly options: FakeNodeOptions,
    readonly ports: FakeNodePorts,
  ) {
    this.config = configOf(options);
    this.runtime = new FakeRuntime({ ...ports, behaviourOf: (uid) => this.#behaviour(uid) });
    const view = ports.view ?? watchCluster(options.name, ports);
    this.#view = { ...view, pods: this.#withBehaviour(view.pods) };
  }

  get name(): string {
    return this.options.name;
  }

  /** The api-server has it. */
  get isRegistered(): boolean {
    return this.#view.nodes.get(undefined, this.name) !== undefined;
  }

  /** As the api-server shows it: Ready, and open for pods. */
  get isReady(): boolean {
    const node = this.#view.nodes.get(undefined, this.name);
    return isReady(node) && (node?.spec?.taints ?? []).every((taint) => this.config.taints.some(({ key }) => key === taint.key));
  }

  /** While the power is on. */
  get kubelet(): Kubelet | undefined {
    return this.#kubelet;
  }

  /** The usage of the node and its pods, in the format of a kubelet's /stats/summary. */
  usageDocument(): unknown {
    const { node, pods } = this.usage();
    return summary(node, pods);
  }

  /** What the node and its pods use now. */
  usage(): FakeUsage {
    return fakeUsage(this.runtime, factsOf(this.options), { wallMs: this.ports.clock.wallMs(), bootedAtMs: this.#bootedAtMs });
  }

  /** Resolves if the node stops because of a bug. */
  get failed(): Promise<Error> {
    return this.#tasks.failed;
  }

  /** Resolves before the node is ready. */
  async start(): Promise<void> {
    const power = new AbortController();
    const poweredOff = whenAborted(power.signal);
    const kubelet = new Kubelet(this.config, this.#kubeletPorts(whilePowered(this.ports.client, power.signal)));
    this.#power = power;
    this.#bootedAtMs = this.ports.clock.wallMs();
    this.#kubelet = kubelet;
    this.#tasks.run("kubelet", async () => {
      const error = await Promise.race([kubelet.failed, poweredOff]);
      if (error !== undefined) throw error;
    });
    await kubelet.start();
  }

  /** N1. */
  powerOff(): void {
    const kubelet = this.#kubelet;
    if (kubelet === undefined) return;
    this.#kubelet = undefined;
    this.#power?.abort();
    this.runtime.loseAll();
    this.#ending = Promise.all([this.#ending, kubelet.close()]).then(() => undefined);
  }

  powerOn(): void {
    if (this.#kubelet !== undefined) return;
    this.#tasks.run("power on", async () => {
      await this.#ending;
      if (this.#kubelet === undefined) await this.start();
    });
  }

  async close(): Promise<void> {
    this.powerOff();
    await this.#ending;
    await this.#tasks.close();
    if (this.ports.view === undefined) await this.#view.close();
  }

  #kubeletPorts(client: ApiClient): KubeletPorts {
    const { clock, random, logger } = this.ports;
    const { runtime } = this;
    const objects = new ObjectSource(client, clock);
    return {
      ...inertPorts,
      client,
      clock,
      random,
      logger,
      objects,
      view: this.#view,
      cri: runtime,
      observer: runtime,
      volumes: new PodVolumes(fakeVolumePlace(objects, this.ports.generatedSecrets)),
      files: fakeFiles,
      probe: fakeProber(clock, runtime),
      getHTTP: () => Promise.resolve({ code: 200 }),
      facts: factsOf(this.options),
      meter: fakeMeter(runtime, factsOf(this.options)),
    };
  }

  #behaviour(uid: string): PodBehaviour {
    const known = this.#behaviours.get(uid);
    if (known?.problem !== undefined) throw known.problem;
    return known?.behaviour ?? {};
  }

  #decide(pod: corev1.Pod): PodBehaviour {
    const known = this.#behaviours.get(podUID(pod));
    if (known !== undefined) return known.behaviour;
    if (pod.status?.startTime === undefined && this.ports.hasRealNodes?.() === true) {
      const { type, reason, message } = fakeNodeEvent(pod, this.name);
      this.#kubelet?.podEvents.record(pod, type, reason, message);
    }
    const told = this.options.behaviourOf?.(pod) ?? {};
    try {
      const refusal = this.options.refuse?.(pod);
      if (refusal !== undefined) throw new Error(refusal);
      const behaviour = withDefaultExits(pod, { ...annotatedBehaviour(pod), ...told });
      this.#behaviours.set(podUID(pod), { behaviour });
      return behaviour;
    } catch (error) {
      this.#behaviours.set(podUID(pod), { behaviour: told, problem: error as Error });
      return told;
    }
  }

  /** Pods as their behaviour makes them. */
  #withBehaviour(pods: ClusterView["pods"]): ClusterView["pods"] {
    const shown = (pod: corev1.Pod): corev1.Pod => withAskedProbes(pod, this.#decide(pod));
    return {
      addHandler: ({ onAdd, onUpdate, onDelete }) =>
        pods.addHandler({
          onAdd: (pod, isInInitialList) => onAdd?.(shown(pod), isInInitialList),
          onUpdate: (before, pod) => onUpdate?.(before, shown(pod)),
          onDelete: (pod) => {
            onDelete?.(shown(pod));
            this.#behaviours.delete(podUID(pod));
          },
        }),
      get: (namespace, name) => pods.get(namespace, name),
      list: () => pods.list(),
    };
  }
}

/** N1. Refuses requests after `power` is aborted. `client` outlives the kubelet, so it is not closed. */
function whilePowered(client: ApiClient, power: AbortSignal): ApiClient {
  const status = { status: "Failure", code: 0, reason: "Unavailable", message: "the node is powered off" };
  return intercept(client, {
    unary: (request) => (power.aborted ? Promise.reject(new ApiError(status)) : request.send(client)),
    close: () => Promise.resolve(),
  });
}
