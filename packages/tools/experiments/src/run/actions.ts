// Performs the user's steps with kubectl, so that each does what it would do when typed.
import { type KubeObject, resources } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Action } from "../experiment.js";
import { type Applied, type ApplyOptions, applyManifests } from "./manifests.js";
import type { RunPorts } from "./ports.js";
import { describeRollout } from "./recovery.js";
import { SessionChanges } from "./session-changes.js";
import { TimeoutError, withDeadline, withTimeout } from "./waiting.js";

const uncordonMsMax = 30_000;
const changeMsMax = 60_000;

const repositoryOf = (image = ""): string => image.replace(/(:[^:/@]+)?(@.*)?$/, "");

/** The arguments of `kubectl set image`. A sidecar keeps its image. */
async function assignmentsOf(image: string, readWorkload: () => Promise<string>): Promise<string[]> {
  if (image.includes("=")) return [image];
  const { containers = [], initContainers = [] } = (JSON.parse(await readWorkload()) as appsv1.Deployment).spec?.template?.spec ?? {};
  const same = [...initContainers, ...containers].filter((one) => repositoryOf(one.image) === repositoryOf(image));
  return same.length === 0 ? [`*=${image}`] : same.map(({ name }) => `${name}=${image}`);
}

export class Actions {
  /** The UIDs of the objects in the files that were applied. */
  readonly applied = new Set<string>();
  /** The Chaos Mesh resources in those files, which the run does not follow. */
  readonly chaos = new Set<string>();
  /** Whether a drain has evicted a pod, of the experiment's namespace if it has one. */
  hasEvicted = false;
  readonly #cordoned = new Set<string>();
  readonly #applies: Promise<unknown>[] = [];
  readonly #changes: SessionChanges;

  /** `objects` owns what the steps apply. */
  constructor(
    readonly ports: RunPorts,
    readonly objects: LabSession,
    readonly namespace?: string,
  ) {
    this.#changes = new SessionChanges(ports, objects);
  }

  /** Resolves with a reason if the action changed nothing. The setup gives `onWait`. */
  async perform(action: Action, signal: AbortSignal, onWait?: ApplyOptions["onWait"]): Promise<string | undefined> {
    const isBackground = action.type === "run" && action.argv.some((word) => /(?<![&>])&(?![&>])(?!.*\bwait\b)/s.test(word));
    const hint = isBackground
      ? ". A process in the background must redirect its output, as with `>/dev/null 2>&1 &`."
      : action.type === "drain"
        ? ". A PodDisruptionBudget or a long grace period may hold up an eviction."
        : "";
    try {
      return await withTimeout(this.ports.clock, action.timeoutMs, signal, (own) => this.#perform(action, own, onWait));
    } catch (cause) {
      if (!(cause instanceof TimeoutError)) throw cause;
      const reason = action.type === "rollout" ? await describeRollout(this.ports, action.namespace, action.workload) : "";
      throw new Error(`it did not finish within ${action.timeoutMs / 1_000} s${reason}${hint}`, { cause });
    }
  }

  async apply(files: readonly string[], options: ApplyOptions): Promise<Applied> {
    const applying = applyManifests(files, options, this.#changes);
    this.#applies.push(applying);
    const applied = await applying;
    for (const uid of applied.uids) this.applied.add(uid);
    for (const name of applied.chaos ?? []) this.chaos.add(name);
    return applied;
  }

  /** An apply continues after its timeout or an interruption, and needs the session for what it changes. */
  async awaitApplies(): Promise<void> {
    await Promise.allSettled(this.#applies);
  }

  /** Uncordons the nodes that a step cordoned. */
  async close(): Promise<void> {
    if (this.#cordoned.size > 0)
      await withDeadline(this.ports.clock, uncordonMsMax, (signal) => this.ports.kubectl(["uncordon", ...this.#cordoned], signal));
    this.#cordoned.clear();
  }

  /** The lab uncordons the node if this process dies. */
  async #ownCordon(name: string, signal: AbortSignal): Promise<void> {
    const { metadata, spec } = await this.ports.client.get<corev1.Node>(resources.nodes, { name }, { signal });
    if (spec?.unschedulable === true) return;
    this.#cordoned.add(name);
    const { group, version, resource } = resources.nodes;
    const undoPatch = JSON.stringify({ spec: { unschedulable: null } });
    await this.objects.own({ group, version, resource, namespace: "", name, uid: metadata?.uid ?? "", undoPatch });
  }

  /** Runs a kubectl command that changes one workload. An interruption must not come before the session knows of that. */
  #change(workload: string, namespace: string, args: readonly string[]): Promise<string> {
    const changing = withDeadline(this.ports.clock, changeMsMax, async (signal) => {
      const kubectl = (...words: string[]): Promise<string> => this.ports.kubectl([...words, `--namespace=${namespace}`], signal);
      const read = async (): Promise<KubeObject[]> => [JSON.parse(await kubectl("get", workload, "--output=json")) as KubeObject];
      const before = await read();
      const output = await kubectl(...args);
      if (!before.every((object) => this.#changes.isCreated(object))) await this.#changes.record(before, await read());
      return output;
    });
    this.#applies.push(changing);
    return changing;
  }

  async #perform(action: Action, signal: AbortSignal, onWait: ApplyOptions["onWait"]): Promise<string | undefined> {
    const { ports, objects } = this;
    const { namespace } = action;
    const kubectl = (...args: string[]): Promise<string> => ports.kubectl([...args, `--namespace=${namespace}`], signal);
    switch (action.type) {
      case "apply": {
        const { isUnchanged } = await this.apply([action.file], { namespace, ports, session: objects, signal, onWait });
        return isUnchanged ? "its objects were already as in the file" : undefined;
      }
      case "rollout": {
        const { workload, image } = action;
        const args =
          image === undefined
            ? ["rollout", "restart", workload]
            : ["set", "image", workload, ...(await assignmentsOf(image, () => kubectl("get", workload, "--output=json")))];
        if ((await this.#change(workload, namespace, args)) === "" && image !== undefined)
          throw new Error(`${workload} already has the image ${image}`);
        const output = await kubectl("rollout", "status", workload).catch((cause: Error) => {
          if (!cause.message.includes("only available for RollingUpdate")) throw cause;
          throw new Error(`${workload} has the strategy OnDelete. Change it and delete its pods in a \`run\` step.`, { cause });
        });
        return /complete: 0 new pods/.test(output) ? `the partition of ${workload} lets no pod be replaced` : undefined;
      }
      case "scale": {
        const { workload, replicas } = action;
        const before = await kubectl("get", workload, "--output=jsonpath={.spec.replicas}");
        await this.#change(workload, namespace, ["scale", workload, `--replicas=${replicas}`]);
        return before.trim() === String(replicas) ? `${workload} already had that many replicas` : undefined;
      }
      case "drain": {
        await this.#ownCordon(action.node, signal);
        const output = await kubectl("drain", action.node, "--ignore-daemonsets", "--delete-emptydir-data");
        if (output.includes(`evicting pod ${this.namespace === undefined ? "" : `${this.namespace}/`}`)) this.hasEvicted = true;
        return;
      }
      case "run":
        return void (await ports.run(action, signal));
    }
  }
}
