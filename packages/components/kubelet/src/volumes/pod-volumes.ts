// Volumes of pods: made, kept current, removed.
//
// Owns:  which volumes are set up.
// Not:   what is to be done for a volume (core/plan.ts), how each kind is made and where (plugin.ts).
// V5. A volume that is set up stays usable when refreshing it fails: the pod runs on with what it has.
// Source: pkg/volume, pkg/kubelet/volumemanager.
import { describeIDLimit, type IDCounts } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { DownwardFacts } from "../pods/core/env/field-ref.js";
import { podUID } from "../pods/core/identity.js";
import type { AcquireVolume, PodVolumesPort, PreparedVolumes, ReadyVolume, SubPathMount } from "../pods/pod-ports.js";
import { planVolumes, type VolumePluginName, type VolumeStep, volumePlugin } from "./core/plan.js";
import { noPluginFor, VolumeError } from "./core/volume-error.js";
import type { VolumePlace, VolumeRequest } from "./plugin.js";

/** Volumes of one pod that are worked on together: each may wait for the api-server or for a mount program. */
const volumesAtOnceMax = 8;

export interface KnownVolume extends ReadyVolume {
  /** Its PersistentVolume is of the type `local`. */
  readonly isLocal?: boolean;
}

export class PodVolumes implements PodVolumesPort {
  /** Pod UID → volume name → volume. */
  readonly #ready = new Map<string, Map<string, KnownVolume>>();

  /** `onSetUp` is called when a volume's setup begins, and returns a function to call when it ends. */
  constructor(
    readonly place: VolumePlace,
    private readonly onSetUp?: (plugin: VolumePluginName) => (isSuccess: boolean) => void,
  ) {}

  isReady(uid: string, volume: string): boolean {
    return this.#ready.get(uid)?.has(volume) === true;
  }

  /** Rejects with the error of the first volume that is not there, after having tried all. */
  async prepare(facts: DownwardFacts, signal: AbortSignal, acquire?: AcquireVolume): Promise<PreparedVolumes> {
    const uid = podUID(facts.pod);
    const ready: Map<string, KnownVolume> = this.#ready.get(uid) ?? (await this.#find(facts, signal));
    this.#ready.set(uid, ready);
    const stale: VolumeError[] = [];
    const missing: VolumeError[] = [];
    const steps = planVolumes(facts.pod, ready).filter((step) => step.verb !== "keep");
    const work = async (): Promise<void> => {
      for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
        const { volume } = step;
        let bound: corev1.PersistentVolume | undefined;
        const onBound: AcquireVolume = async (found) => {
          bound = found;
          await acquire?.(found);
        };
        try {
          const made = await this.#execute(step, facts, signal, onBound);
          ready.set(volume.name, bound?.spec?.local === undefined ? made : { ...made, isLocal: true });
        } catch (error) {
          if (signal.aborted) throw error;
          const message = describeFailure(error as NodeJS.ErrnoException, this.place.idCounts);
          (step.verb === "refresh" ? stale : missing).push(
            Object.assign(new VolumeError(volume.name, message, { cause: error }), { bound }),
          );
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(volumesAtOnceMax, steps.length) }, work));
    if (missing[0] !== undefined) throw Object.assign(missing[0], { others: missing.slice(1) });
    // Not awaited: containers restart without the API server. The next sync repeats what failed.
    for (const volume of ready.values()) void volume.recheck?.(signal).catch(() => undefined);
    return { volumes: ready, stale };
  }

  /** Undefined: it is not set up. */
  get(uid: string, volume: string): KnownVolume | undefined {
    return this.#ready.get(uid)?.get(volume);
  }

  async remove(uid: string): Promise<void> {
    await this.place.remove(uid);
    this.#ready.delete(uid);
  }

  present(): Promise<readonly string[]> {
    return this.place.present();
  }

  mountSubPath(mount: SubPathMount): Promise<string> {
    return this.place.mountSubPath(mount);
  }

  readFile(path: string, file: string): Promise<string | undefined> {
    return this.place.readFile(path, file);
  }

  // What the kubelet before this one had finished.
  async #find(facts: DownwardFacts, signal: AbortSignal): Promise<Map<string, ReadyVolume>> {
    const found = new Map<string, ReadyVolume>();
    for (const volume of facts.pod.spec?.volumes ?? []) {
      const name = volumePlugin(volume);
      if (name === undefined) continue;
      const plugin = this.place.plugins[name];
      const ready = await plugin.find(this.#request(volume, name, facts, signal));
      if (ready !== undefined) found.set(volume.name, ready);
    }
    return found;
  }

  async #execute(
    { verb, volume, plugin: name }: VolumeStep,
    facts: DownwardFacts,
    signal: AbortSignal,
    acquire: AcquireVolume,
  ): Promise<ReadyVolume> {
    if (name === undefined) throw noPluginFor(volume.name);
    const plugin = this.place.plugins[name];
    const request = { ...this.#request(volume, name, facts, signal), acquire, isRefresh: verb === "refresh" };
    const onEnd = this.onSetUp?.(name);
    try {
      await this.place.makeParent(request.directory);
      const ready = await plugin.setUp(request);
      onEnd?.(true);
      return ready;
    } catch (error) {
      onEnd?.(false);
      throw error;
    }
  }

  #request(volume: corev1.Volume, plugin: VolumePluginName, facts: DownwardFacts, signal: AbortSignal): VolumeRequest {
    const directory = `${this.place.directoryOf(podUID(facts.pod))}/kubernetes.io~${plugin}/${volume.name}`;
    return { volume, facts, directory, signal };
  }
}

function describeFailure({ code, syscall, path, message }: NodeJS.ErrnoException, ids: IDCounts | undefined): string {
  const isUnmapped = code === "EINVAL" && syscall?.endsWith("chown") === true;
  return isUnmapped && ids !== undefined
    ? `cannot use the pod's runAsUser or fsGroup: ${describeIDLimit(ids)}`
    : describeFileError(message, syscall, path);
}

/** In the form of Go's PathError: "mkdir /data: read-only file system". */
function describeFileError(message: string, syscall: string | undefined, path: string | undefined): string {
  const [, cause] = /^E[A-Z]+: ([^,]+),/.exec(message) ?? [];
  return cause === undefined || path === undefined
    ? message
    : `${syscall} ${path}: ${cause.replace(/^file already /, "file ").replace("illegal operation on", "is")}`;
}
