// Holds pods to the access modes of their PersistentVolumes, in front of the node's volumes.
//
// Owns:  which pod uses which PersistentVolume, and the volumes of Lenj's provisioner in the node's volumesInUse.
// U1. Such a volume is set up only when the Node shows it both in use and attached. The attach-detach controller detaches only from a
//     Node that does not show it in use, so the two cannot pass each other.
// U2. It stays in use until the volumes of all its pods are removed.
// U3. What an earlier kubelet reported stays in use until each pod that it left has been synced or removed.
// U4. A ReadWriteOncePod volume is given to one pod, also if the scheduler was bypassed.
// U5. A volume's node affinity must match the node's labels, also if the scheduler was bypassed.
// Source: pkg/kubelet/volumemanager, pkg/volume/util/operationexecutor.
import { attachedFolderName, isFolderName } from "@lenj/api/volume-attachment";
import { isReachableFrom } from "@lenj/api/volume-matching";
import { type Clock, delay, Notifier } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { DownwardFacts } from "../pods/core/env/field-ref.js";
import { podUID } from "../pods/core/identity.js";
import type { PodVolumesPort, PreparedVolumes, SubPathMount } from "../pods/pod-ports.js";
import { isUnresolved, NotAttachedError, StepError } from "./core/volume-error.js";

export interface VolumeUsesOptions {
  readonly clock: Clock;
  /** Nothing in the cluster attaches volumes of Lenj's provisioner. */
  readonly skipsAttach: boolean;
  readonly node: () => corev1.Node | undefined;
  /** Called when the Node's volumesInUse may be out of date. */
  readonly onChange: () => void;
  /** Called when a volume has been attached that the pod's last sync gave up on. */
  readonly retry: (uid: string) => void;
}

/** A sync waits this long for an attachment, and then fails, so that the pod's deadline is still checked. */
const attachWaitMs = 2_000;
/** A PVC that is bound within this time causes no Event. Upstream: podAttachAndMountRetryInterval. */
const resolveWaitMs = 300;

interface Use {
  /** In the Node's status. Undefined: the volume needs no attaching. */
  readonly attachedName: string | undefined;
  state: "waiting" | "timedOut" | "granted";
}

export class VolumeUses implements PodVolumesPort {
  /** Pod UID → PersistentVolume name → use. */
  readonly #uses = new Map<string, Map<string, Use>>();
  /** U3. Pod UIDs. */
  #inherited = new Set<string>();
  readonly #waiters = new Set<Notifier>();

  constructor(
    private readonly volumes: PodVolumesPort,
    private readonly options: VolumeUsesOptions,
  ) {}

  /** Call it before the node's status is reported. */
  async recall(): Promise<void> {
    this.#inherited = new Set(await this.volumes.present());
  }

  /** Names as a Node's status has them. */
  get inUse(): readonly string[] {
    const own = [...this.#uses.values()].flatMap((uses) => [...uses.values()].flatMap(({ attachedName }) => attachedName ?? []));
    return [...new Set([...own, ...(this.#inherited.size > 0 ? this.#reported() : [])])].sort();
  }

  /** Call it when the Node has changed. */
  onNode(): void {
    for (const waiter of this.#waiters) waiter.notify();
    for (const [uid, uses] of this.#uses)
      if ([...uses.values()].some((use) => use.state === "timedOut" && this.#isAttached(use))) this.options.retry(uid);
    this.#report();
  }

  /** Resolves when the Node shows no volume in use, or after `forMs`. */
  async whenReleased(forMs: number): Promise<void> {
    await this.#waitFor(() => this.#reported().length === 0, forMs);
  }

  async prepare(facts: DownwardFacts, signal: AbortSignal): Promise<PreparedVolumes> {
    const prepare = (): Promise<PreparedVolumes> =>
      this.volumes.prepare(facts, signal, (volume) => this.#acquire(facts.pod, volume, signal));
    try {
      return await prepare().catch(async (error: unknown) => {
        if (!isUnresolved(error)) throw error;
        await delay(this.options.clock, resolveWaitMs, signal);
        return prepare();
      });
    } finally {
      if (!signal.aborted && this.#inherited.delete(podUID(facts.pod))) this.#report();
    }
  }

  async remove(uid: string): Promise<void> {
    // Its containers have stopped. A removal that keeps failing must not hold the volumes of other pods.
    this.#inherited.delete(uid);
    await this.volumes.remove(uid);
    this.#uses.delete(uid);
    this.#report();
  }

  present(): Promise<readonly string[]> {
    return this.volumes.present();
  }

  mountSubPath(mount: SubPathMount): Promise<string> {
    return this.volumes.mountSubPath(mount);
  }

  readFile(path: string, file: string): Promise<string | undefined> {
    return this.volumes.readFile(path, file);
  }

  async #acquire(pod: corev1.Pod, volume: corev1.PersistentVolume, signal: AbortSignal): Promise<void> {
    const [uid, name] = [podUID(pod), volume.metadata?.name ?? ""];
    const uses = this.#uses.get(uid) ?? new Map<string, Use>();
    const use = uses.get(name) ?? { attachedName: this.options.skipsAttach ? undefined : attachedFolderName(volume), state: "waiting" };
    if (use.state === "granted") return;
    this.#uses.set(uid, uses.set(name, use));
    this.#report();
    use.state = "waiting";
    if (!(await this.#waitFor(() => this.#isAttached(use), attachWaitMs, signal))) {
      use.state = "timedOut";
      throw new NotAttachedError(`volume ${JSON.stringify(name)} is not attached according to the node's status`);
    }
    // U4, U5. After a restart, a pod that already has containers keeps its volumes.
    if (!hasContainers(pod)) {
      if (!this.#isReachable(volume)) throw new StepError("affinity", "no matching NodeSelectorTerms");
      if (volume.spec?.accessModes?.includes("ReadWriteOncePod") === true && this.#mayHaveOtherUser(pod, name))
        throw new StepError("access", "volume uses the ReadWriteOncePod access mode and is already in use by another pod");
    }
    use.state = "granted";
  }

  #isReachable(volume: corev1.PersistentVolume): boolean {
    const { name = "", labels } = this.options.node()?.metadata ?? {};
    return labels === undefined || isReachableFrom(volume, { name, labels });
  }

  #mayHaveOtherUser(pod: corev1.Pod, name: string): boolean {
    const isOther = (uid: string): boolean => uid !== podUID(pod);
    return [...this.#inherited].some(isOther) || [...this.#uses].some(([uid, uses]) => isOther(uid) && uses.get(name)?.state === "granted");
  }

  /** U1 */
  #isAttached({ attachedName }: Use): boolean {
    if (attachedName === undefined) return true;
    const attached = this.options.node()?.status?.volumesAttached ?? [];
    return this.#reported().includes(attachedName) && attached.some(({ name }) => name === attachedName);
  }

  #reported(): string[] {
    return this.options.node()?.status?.volumesInUse?.filter(isFolderName) ?? [];
  }

  #report(): void {
    if (this.inUse.join() !== this.#reported().join()) this.options.onChange();
  }

  async #waitFor(isDone: () => boolean, forMs: number, signal?: AbortSignal): Promise<boolean> {
    const { clock } = this.options;
    const [waiter, endMs] = [new Notifier(), clock.monotonicMs() + forMs];
    this.#waiters.add(waiter);
    while (!isDone() && clock.monotonicMs() < endMs && signal?.aborted !== true)
      await waiter.wait(clock, endMs - clock.monotonicMs(), signal);
    this.#waiters.delete(waiter);
    signal?.throwIfAborted();
    return isDone();
  }
}

const hasContainers = ({ status }: corev1.Pod): boolean =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(({ containerID }) => containerID);
