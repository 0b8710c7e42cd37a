// CSI volumes: attached, staged once per node, published once per pod, expanded, and torn down in reverse.
//
// Owns:  which of these volumes the node says are in use.
// C1. Steps of one volume never overlap, whichever pods they are for.
// C2. What is to be undone is on the disk before it is done: a later kubelet undoes it.
// C3. A volume is in use from before it is attached until after it is unstaged, so that it is not detached meanwhile.
// C4. A pod may go once its volumes are unpublished. Unstaging follows, and is tried until it succeeds or another pod has staged the volume.
// Source: pkg/volume/csi.
import { createHash } from "node:crypto";
import { attachedVolumeName, attachmentName } from "@lenj/api/volume-attachment";
import { type Clock, delay, getOrInsert, ignoring, KeyedLock, type Logger, type TaskGroup } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { csi } from "@lenj/proto/plugins";
import type { Draft } from "../../cri/core/draft.js";
import { criErrorCode, criNotFound, describeCRIError, isRefusal } from "../../cri/core/errors.js";
import { podUID } from "../../pods/core/identity.js";
import type { APIObjects, PodTokens, ReadyVolume } from "../../pods/pod-ports.js";
import type { FileSystemUsage } from "../../stats/core/usage.js";
import { accessModeNumber, type CSISource, isToOwn, lifecycleProblem, volumeContext } from "../core/csi/source.js";
import { AttachLimitError, NotAttachedError, StepError } from "../core/volume-error.js";
import { type CSIAbility, type CSIClient, csiTimeoutMs } from "./csi-client.js";
import type { CSIDisk, PublishedVolume, StagedVolume } from "./csi-disk.js";

export interface CSIVolumesOptions {
  readonly nodeName: string;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Unstaging runs in it. */
  readonly tasks: TaskGroup;
  readonly objects: APIObjects;
  readonly tokens: Pick<PodTokens, "grant">;
  readonly drivers: { get(name: string): CSIClient; refresh(name: string, signal: AbortSignal): Promise<void> };
  readonly disk: CSIDisk;
}

/** Polling interval while a volume is being attached. */
const attachPollMs = 500;
/** A pod waits this long for its volumes before a full node fails it. Upstream: podAttachAndMountTimeout. */
const attachLimitWaitMs = 123_000;
const resourceExhausted = 8;
const logPrefix = "kubernetes.io/csi: ";
/** After a failure, twice as long each time. */
const [unstageRetryMsMin, unstageRetryMsMax] = [500, 120_000];

/** One use of a volume, with what all of its steps need to know. */
interface Opened {
  readonly source: CSISource;
  readonly pod: corev1.Pod;
  readonly client: CSIClient;
  readonly abilities: ReadonlySet<CSIAbility>;
  readonly target: string;
  readonly capability: Draft<csi.VolumeCapability>;
  readonly signal: AbortSignal;
}

interface Use extends Opened {
  readonly driver: storagev1.CSIDriver | undefined;
  readonly publishContext: Readonly<Record<string, string>>;
}

export class CSIVolumes {
  readonly #lock = new KeyedLock();
  readonly #inUse = new Set<string>();
  /** Pod UID → volumes that were taken into use for it, though nothing of them may be on the disk yet. */
  readonly #wanted = new Map<string, Set<string>>();
  /** Pod UID → when it first wanted such a volume. */
  readonly #wantedSinceMs = new Map<string, number>();
  /** By this kubelet. What one before it staged is staged again, which changes nothing but after a reboot. */
  readonly #staged = new Set<string>();
  /** Volumes that may be staged and that no pod has, by name. */
  readonly #abandoned = new Map<string, StagedVolume>();
  /** Called when the set of volumes in use changed. */
  onChange: () => void = () => {};

  constructor(readonly options: CSIVolumesOptions) {}

  /** Names as a Node's status has them. */
  get inUse(): readonly string[] {
    return [...this.#inUse].sort();
  }

  /** Learns what an earlier kubelet left mounted. */
  async recall(): Promise<void> {
    const { disk } = this.options;
    for (const volume of await disk.published()) this.#inUse.add(nameOf(volume));
    for (const volume of await disk.staged()) {
      if (this.#inUse.has(nameOf(volume))) continue;
      this.#inUse.add(nameOf(volume));
      this.#abandon(volume);
    }
  }

  /** Sets the volume up for the pod, or brings it up to date. */
  async setUp(source: CSISource, pod: corev1.Pod, signal: AbortSignal): Promise<ReadyVolume> {
    const { disk } = this.options;
    const driver = await this.#driver(source, signal);

    const target = disk.targetPath(source, podUID(pod));
    const ready = { path: target, isReadOnly: source.isReadOnly, isDevice: source.isBlock, isAlive: true };
    const isThere = await disk.isSetUp(target);
    if (isThere && driver?.spec?.requiresRepublish !== true) return ready;
    const problem = lifecycleProblem(source, driver);
    if (source.isInline) this.#client(source);
    if (problem !== undefined) throw new Error(`${logPrefix}mounter.SetupAt failed to check volume lifecycle mode: ${problem}`);
    const isAttached = !source.isInline && needsAttaching(driver);
    if (isAttached) this.#use(source, pod);
    // Not in turn with others: it may take minutes.
    const publishContext = isAttached ? await this.#waitForAttachment(source, pod, signal) : {};
    return this.#inTurn(source, async () => {
      const use = { ...(await this.#open(source, pod, signal)), driver, publishContext };
      await disk.preparePublishing(source, podUID(pod));
      if (!isThere)
        await this.#stage(use).catch((cause: Error) => {
          throw new StepError("stage", cause.message, { cause });
        });
      this.#abandoned.delete(nameOf(source));
      await this.#publish(use);
      const { fsGroup, fsGroupChangePolicy } = pod.spec?.securityContext ?? {};
      if (fsGroup !== undefined && !use.abilities.has("VOLUME_MOUNT_GROUP") && isToOwn(source, driver, fsGroup))
        await disk.giveToGroup(target, fsGroup, fsGroupChangePolicy !== "OnRootMismatch");
      if (!isThere) await disk.finish(target);
      return ready;
    });
  }

  /** Makes the file system as large as the volume is. Resolves with whether the driver does such a thing. */
  expand(source: CSISource, pod: corev1.Pod, sizeBytes: number, signal: AbortSignal): Promise<boolean> {
    return this.#inTurn(source, async () => {
      const { client, abilities, target, capability } = await this.#open(source, pod, signal);
      if (!abilities.has("EXPAND_VOLUME")) return false;
      const request = {
        volumeId: source.volumeHandle,
        volumePath: target,
        stagingTargetPath: this.#stagingPath(source, abilities),
        capacityRange: { requiredBytes: BigInt(sizeBytes) },
        volumeCapability: capability,
        secrets: await this.#secret(source.secrets.expand, "NodeExpandSecretRef", signal),
      };
      await client.expand(request, signal);
      return true;
    });
  }

  /** What the drivers say of a pod's volumes, by the path that they are at; those whose driver does not say are absent. */
  async measure(uid: string, signal: AbortSignal): Promise<Map<string, Omit<FileSystemUsage, "atMs">>> {
    const measured = new Map<string, Omit<FileSystemUsage, "atMs">>();
    for (const { driver, volumeHandle, target } of await this.options.disk.published(uid)) {
      const client = this.options.drivers.get(driver);
      if (!(await client.abilities(signal)).has("GET_VOLUME_STATS")) continue;
      const { usage } = await client.measure({ volumeId: volumeHandle, volumePath: target, stagingTargetPath: "" }, signal).catch(rethrow);
      measured.set(target, usageOf(usage));
    }
    return measured;
  }

  /** Unpublishes everything of a pod. Rejects as long as a driver that has to do it is away. */
  async tearDown(uid: string, signal: AbortSignal): Promise<void> {
    const own = await this.options.disk.published(uid);
    for (const volume of own) await this.#inTurn(volume, () => this.#takeDown(volume, signal));
    this.#wantedSinceMs.delete(uid);
    if (!this.#wanted.delete(uid) && own.length === 0) return;
    await this.#releaseUnused();
  }

  async #releaseUnused(): Promise<void> {
    const published = (await this.options.disk.published()).map(nameOf);
    const needed = new Set([...published, ...this.#abandoned.keys(), ...[...this.#wanted.values()].flatMap((names) => [...names])]);
    for (const name of this.#inUse) if (!needed.has(name) && this.#inUse.delete(name)) this.onChange();
  }

  #driver({ driver }: CSISource, signal: AbortSignal): Promise<storagev1.CSIDriver | undefined> {
    return this.options.objects.get<storagev1.CSIDriver>(resources.csiDrivers, undefined, driver, signal);
  }

  #inTurn<T>({ driver, volumeHandle }: Pick<CSISource, "driver" | "volumeHandle">, work: () => Promise<T>): Promise<T> {
    return this.#lock.run(`${driver}^${volumeHandle}`, work);
  }

  #client({ driver, isInline, isBlock }: CSISource): CSIClient {
    try {
      return this.options.drivers.get(driver);
    } catch (cause) {
      const caller = isInline ? "mounter.SetUpAt" : isBlock ? "blockMapper.SetUpDevice" : undefined;
      const what = caller ? `${caller} failed to get CSI client` : "attacher.MountDevice failed to create newCsiDriverClient";
      throw new StepError(isInline ? "publish" : "stage", `${logPrefix}${what}: ${(cause as Error).message}`, { cause });
    }
  }

  async #open(source: CSISource, pod: corev1.Pod, signal: AbortSignal): Promise<Opened> {
    const client = this.#client(source);
    const abilities = await client.abilities(signal).catch(rethrow);
    const group = abilities.has("VOLUME_MOUNT_GROUP") ? (pod.spec?.securityContext?.fsGroup ?? "") : "";
    const mount = { fsType: source.fsType, mountFlags: [...source.mountOptions], volumeMountGroup: String(group) };
    const capability = {
      accessType: source.isBlock ? { $case: "block" as const, value: {} } : { $case: "mount" as const, value: mount },
      accessMode: { mode: accessModeNumber(source, abilities.has("SINGLE_NODE_MULTI_WRITER")) },
    };
    return { source, pod, client, abilities, target: this.options.disk.targetPath(source, podUID(pod)), capability, signal };
  }

  async #stage({ source, pod, target, client, abilities, capability, publishContext, signal }: Use): Promise<void> {
    const name = nameOf(source);
    if (source.isInline || !abilities.has("STAGE_UNSTAGE_VOLUME") || this.#staged.has(name)) return;
    const secrets = await this.#secret(source.secrets.stage, "NodeStageSecretRef", signal);
    await this.options.disk.prepareStaging(source);
    const stagingTargetPath = this.#stagingPath(source, abilities);
    await client
      .stage(
        {
          volumeId: source.volumeHandle,
          stagingTargetPath,
          volumeCapability: capability,
          publishContext,
          secrets,
          volumeContext: { ...source.attributes },
        },
        signal,
      )
      .catch(async (error: unknown) => {
        // Nothing is to be undone then, and a driver that does not know the volume would keep the pod from going.
        if (isRefusal(error)) await this.options.disk.forgetPublished({ ...source, uid: podUID(pod), target });
        rethrow(error);
      });
    this.#staged.add(name);
  }

  async #publish({ source, pod, driver, client, abilities, target, capability, publishContext, signal }: Use): Promise<void> {
    const secrets = await this.#secret(source.secrets.publish, "NodePublishSecretRef", signal);
    const tokens = source.isBlock ? {} : await this.#tokens(driver, pod, signal);
    const tellsSecretly = driver?.spec?.serviceAccountTokenInSecrets === true;
    await client
      .publish(
        {
          volumeId: source.volumeHandle,
          targetPath: target,
          stagingTargetPath: this.#stagingPath(source, abilities),
          volumeCapability: capability,
          readonly: source.isReadOnly,
          publishContext,
          secrets: tellsSecretly ? { ...secrets, ...tokens } : secrets,
          volumeContext: { ...volumeContext(source, driver, pod), ...(tellsSecretly ? {} : tokens) },
        },
        signal,
      )
      .catch(rethrow);
  }

  async #takeDown(volume: PublishedVolume, signal: AbortSignal): Promise<void> {
    const { disk, drivers } = this.options;
    const { driver, volumeHandle: volumeId, target } = volume;
    const client = drivers.get(driver);
    await client.unpublish({ volumeId, targetPath: target }, signal).catch((error: unknown) => {
      // A volume that its driver does not know is not published, unless the disk says so next.
      if (criErrorCode(error) !== criNotFound) rethrow(error);
    });
    const isLast = !(await disk.published()).some(
      (other) => other.driver === driver && other.volumeHandle === volumeId && other.target !== target,
    );
    const isToUnstage = isLast && (await disk.hasStaged(volume));
    // Before its record goes, so that it counts as in use throughout. The unstaging waits for its turn.
    if (isToUnstage) this.#abandon(volume);
    // Only now: by this record a step that failed is tried again.
    await disk.forgetPublished(volume);
    if (isLast && !isToUnstage) await disk.forgetStaged(volume);
  }

  /** C4. */
  #abandon(volume: StagedVolume): void {
    const { clock, logger, tasks } = this.options;
    const name = nameOf(volume);
    this.#abandoned.set(name, volume);
    tasks.run(`unstaging ${name}`, async (signal) => {
      for (let waitMs = unstageRetryMsMin; ; waitMs = Math.min(2 * waitMs, unstageRetryMsMax)) {
        try {
          await this.#inTurn(volume, () => this.#unstage(volume, signal));
          if (this.#abandoned.get(name) !== volume) return await this.#releaseUnused();
        } catch (error) {
          signal.throwIfAborted();
          logger.warn("Unstaging a volume failed, trying again", { volume: name, error: describeCRIError(error), waitMs });
        }
        await delay(clock, waitMs, signal);
      }
    });
  }

  async #unstage(volume: StagedVolume, signal: AbortSignal): Promise<void> {
    const { disk, drivers } = this.options;
    const name = nameOf(volume);
    if (this.#abandoned.get(name) !== volume) return;
    // A pod has come for it, and has yet to get it staged.
    if ((await disk.published()).some((other) => nameOf(other) === name)) return;
    const client = drivers.get(volume.driver);
    this.#staged.delete(name);
    await client.unstage({ volumeId: volume.volumeHandle, stagingTargetPath: disk.stagingPath(volume) }, signal).catch((error: unknown) => {
      // A volume that its driver does not know is not staged, unless the disk says so next.
      if (criErrorCode(error) !== criNotFound) rethrow(error);
    });
    await disk.forgetStaged(volume);
    this.#abandoned.delete(name);
  }

  #stagingPath(source: CSISource, abilities: ReadonlySet<CSIAbility>): string {
    return !source.isInline && abilities.has("STAGE_UNSTAGE_VOLUME") ? this.options.disk.stagingPath(source) : "";
  }

  #use(source: CSISource, pod: corev1.Pod): void {
    const name = nameOf(source);
    this.#wanted.set(podUID(pod), (this.#wanted.get(podUID(pod)) ?? new Set<string>()).add(name));
    getOrInsert(this.#wantedSinceMs, podUID(pod), () => this.options.clock.monotonicMs());
    if (this.#inUse.has(name)) return;
    this.#inUse.add(name);
    this.onChange();
  }

  /** Resolves with the attacher's publish context. */
  async #waitForAttachment(source: CSISource, pod: corev1.Pod, signal: AbortSignal): Promise<Readonly<Record<string, string>>> {
    const { driver, volumeHandle } = source;
    const { client, clock, nodeName } = this.options;
    const name = attachmentName(volumeHandle, driver, nodeName);
    const deadlineMs = clock.monotonicMs() + csiTimeoutMs;
    for (;;) {
      const attachment = await client
        .get<storagev1.VolumeAttachment>(resources.volumeAttachments, { name }, { signal })
        .catch(ignoring(isNotFound));
      if (attachment?.metadata?.deletionTimestamp !== undefined) throw new NotAttachedError("volume attachment is being deleted");
      if (attachment?.status?.attached === true) return attachment.status.attachmentMetadata ?? {};
      if (attachment?.status?.attachError !== undefined)
        throw await this.#attachFailure(source, pod, attachment.status.attachError, signal);
      // Drivers may say late that they do without.
      if (!needsAttaching(await this.#driver(source, signal))) return {};
      if (clock.monotonicMs() >= deadlineMs)
        throw new NotAttachedError(`timed out waiting for external-attacher of ${driver} CSI driver to attach volume ${volumeHandle}`);
      await delay(clock, attachPollMs, signal);
    }
  }

  /** A driver whose limit can change has it read again, so that the scheduler stops sending pods. Upstream: VerifyExhaustedResource. */
  async #attachFailure(
    source: CSISource,
    pod: corev1.Pod,
    { errorCode, message = "" }: storagev1.VolumeError,
    signal: AbortSignal,
  ): Promise<Error> {
    const { clock, drivers, logger } = this.options;
    const waitedMs = clock.monotonicMs() - (this.#wantedSinceMs.get(podUID(pod)) ?? Number.POSITIVE_INFINITY);
    if (errorCode !== resourceExhausted || waitedMs < attachLimitWaitMs) return new NotAttachedError(message);
    if (!(await this.#driver(source, signal))?.spec?.nodeAllocatableUpdatePeriodSeconds) return new NotAttachedError(message);
    await drivers
      .refresh(source.driver, signal)
      .catch((error: unknown) =>
        logger.warn("Failed to update the volume limit of a CSI driver", { driver: source.driver, error: describeCRIError(error) }),
      );
    return new AttachLimitError(message);
  }

  async #secret(reference: corev1.SecretReference | undefined, field: string, signal: AbortSignal): Promise<Record<string, string>> {
    if (reference === undefined) return {};
    const { namespace = "", name = "" } = reference;
    const secret = await this.options.objects.get<corev1.Secret>(resources.secrets, namespace, name, signal);
    if (secret === undefined)
      throw new Error(
        `fetching ${field} ${namespace}/${name} failed: ${logPrefix}failed to find the secret ${name} in the namespace ${namespace} with error: secrets ${JSON.stringify(name)} not found`,
      );
    return Object.fromEntries(Object.entries(secret.data ?? {}).map(([key, text]) => [key, Buffer.from(text, "base64").toString("utf8")]));
  }

  async #tokens(driver: storagev1.CSIDriver | undefined, pod: corev1.Pod, signal: AbortSignal): Promise<Record<string, string>> {
    const requests = driver?.spec?.tokenRequests ?? [];
    if (requests.length === 0) return {};
    const granted: Record<string, object> = {};
    for (const { audience, expirationSeconds } of requests) {
      const projection = { path: "", audience, ...(expirationSeconds !== undefined && { expirationSeconds }) };
      granted[audience] = await this.options.tokens.grant(pod, projection, signal);
    }
    return { "csi.storage.k8s.io/serviceAccount.tokens": JSON.stringify(granted) };
  }
}

function nameOf({ driver, volumeHandle }: StagedVolume): string {
  return attachedVolumeName(volumeHandle, driver);
}

// Units of the protocol's VolumeUsage.
const [bytesUnit, inodesUnit] = [1, 2];

function usageOf(usage: readonly csi.VolumeUsage[]): Omit<FileSystemUsage, "atMs"> {
  const bytes = usage.find(({ unit }) => unit === bytesUnit);
  const inodes = usage.find(({ unit }) => unit === inodesUnit);
  return {
    ...(bytes && { capacityBytes: Number(bytes.total), availableBytes: Number(bytes.available), usedBytes: Number(bytes.used) }),
    ...(inodes && { inodes: Number(inodes.total), inodesFree: Number(inodes.available), inodesUsed: Number(inodes.used) }),
  };
}

/** So does one that says nothing of itself. */
function needsAttaching(driver: storagev1.CSIDriver | undefined): boolean {
  return driver?.spec?.attachRequired !== false;
}

/** Of a pod's own volume. */
export function inlineHandle(uid: string, volumeName: string): string {
  return `csi-${createHash("sha256").update(`${uid}${volumeName}`).digest("hex")}`;
}

function rethrow(error: unknown): never {
  throw new Error(describeCRIError(error), { cause: error });
}
