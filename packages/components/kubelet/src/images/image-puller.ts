// Images of containers: present, pulled, or the reason why not. Upstream: pkg/kubelet/images/image_manager.go.
//
// Owns:  the back-off of failed pulls and the order of pulls.
// M1. At most one pull runs at a time (serializeImagePulls), and a container never waits without its status saying so.
// M2. A failed pull is tried again after 10 s doubling to 5 min; meanwhile the container waits as ImagePullBackOff.
// M3. A pod does not use an image that was pulled with credentials it does not have (core/pull-records.ts).
// M4. A preloaded image counts as present for every pod. The node copies it when a pod first needs it, and again when it was replaced.
// M5. The first start of a container after a snapshot is restored uses the image that it ran then, whatever its tag points to.

import { formatTime } from "@lenj/apimachinery";
import { type Clock, formatDurationNs, type Random } from "@lenj/base";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ImageService } from "../cri/container-runtime.js";
import { describeCRIError, describePullError } from "../cri/core/errors.js";
import type { cri as wire } from "../cri/core/messages.js";
import { Backoff } from "../pods/core/backoff.js";
import { isKubeletCoreError } from "../pods/core/errors.js";
import { podNamespace, podUID } from "../pods/core/identity.js";
import type { APIObjects, ImageFailure, PodImages, PulledImage } from "../pods/pod-ports.js";
import { pullPolicyOf, withDefaultTag } from "./core/image-name.js";
import { pullCredentials, type RegistryCredential } from "./core/pull-credentials.js";
import { mayUseImage, type PulledRecord, type PullSecret, recordPull } from "./core/pull-records.js";

/** With what each image was pulled, kept across restarts of the kubelet. */
export interface PullRecords {
  /** Resolves when it is certain that the pull will be known to have begun. */
  begin(image: string): Promise<void>;
  wasBegun(image: string): Promise<boolean>;
  /** The pull is over: `record` says how it went well; undefined: it did not. */
  end(image: string, record: PulledRecord | undefined): Promise<void>;
  read(imageRef: string): Promise<PulledRecord | undefined>;
  /** Removes the records of images that are gone. */
  keepOnly(imageRefs: readonly string[]): Promise<void>;
}

export interface PreloadedImage {
  /** Of its manifest. Undefined: any version that the node has will do. */
  readonly digest?: string;
}

/** Resolves with undefined if the image is not preloaded. */
export type FindPreloaded = (image: string, signal: AbortSignal) => Promise<PreloadedImage | undefined>;

/** The ID of the image that a container ran in a restored snapshot. Each is returned once. */
export type TakeRestored = (podUID: string, container: corev1.Container) => string | undefined;

type SecretCredential = RegistryCredential & { readonly secret: PullSecret };
type EnsureInput = Parameters<PodImages["ensure"]>[0];

export class ImagePuller implements PodImages {
  readonly #backoff = new Backoff();
  #queue: Promise<void> = Promise.resolve();

  constructor(
    readonly options: {
      readonly cri: ImageService;
      readonly clock: Clock;
      readonly random: Random;
      readonly objects: APIObjects;
      readonly serialize: boolean;
      readonly records: PullRecords;
      /** Credentials of the node, for all its pods, as texts of docker config files. */
      readonly nodeCredentials?: ((image: string) => Promise<readonly string[]>) | undefined;
      readonly findPreloaded?: FindPreloaded | undefined;
      readonly takeRestored?: TakeRestored | undefined;
    },
  ) {}

  async ensure(input: EnsureInput): Promise<PulledImage | ImageFailure> {
    const { container, event, signal } = input;
    let image: string;
    try {
      image = withDefaultTag(container.image ?? "");
    } catch (error) {
      if (!isKubeletCoreError(error)) throw error;
      event("Warning", "InspectFailed", error.message);
      return { reason: "InvalidImageName", message: error.message };
    }
    const policy = pullPolicyOf(image, container.imagePullPolicy);
    const usePresent = (found: wire.Image): PulledImage => {
      event("Normal", "Pulled", `Container image ${quoted(input)} already present on machine and can be accessed by the pod`);
      return toPulled(found);
    };
    let present: wire.Image | undefined;
    try {
      const restoredID = this.options.takeRestored?.(podUID(input.pod), container);
      const restored = restoredID === undefined ? undefined : await this.options.cri.imageStatus(restoredID, { signal });
      if (restored !== undefined) return usePresent(restored);
      if (restoredID !== undefined)
        event("Warning", "SnapshotImageMissing", `The node no longer has ${restoredID}, which ran at the snapshot; using ${image}`);
      present = await this.options.cri.imageStatus(image, { signal });
    } catch (error) {
      if (signal.aborted) throw error;
      const message = `Failed to inspect image ${JSON.stringify(image)}: ${describeCRIError(error)}`;
      event("Warning", "InspectFailed", message);
      return { reason: "ImageInspectError", message };
    }
    const preloaded = policy === "Always" ? undefined : await this.options.findPreloaded?.(image, signal);
    if (preloaded !== undefined && !isCopyOf(preloaded, present)) {
      try {
        // Not queued behind other pulls (M1): the image is on this host already.
        const id = await this.options.cri.pullImage(image, undefined, input.sandboxConfig, { signal });
        present = await this.options.cri.imageStatus(id, { signal });
      } catch (error) {
        if (signal.aborted) throw error;
        const message = describeCRIError(error);
        event("Warning", "Failed", `Failed to copy preloaded image ${JSON.stringify(image)} to the node: ${message}`);
        return { reason: "ErrImagePull", message };
      }
    }
    if (present !== undefined && policy !== "Always" && (preloaded !== undefined || (await this.#mayUse(image, present.id, input))))
      return usePresent(present);
    if (policy === "Never") {
      const message = `Container image ${quoted(input)} is not present with pull policy of Never`;
      event("Warning", "ErrImageNeverPull", message);
      return { reason: "ErrImageNeverPull", message };
    }
    return this.#pullUnlessBackingOff(image, input);
  }

  async #pullUnlessBackingOff(image: string, input: EnsureInput): Promise<PulledImage | ImageFailure> {
    const { clock } = this.options;
    const key = `${podUID(input.pod)}_${image}`;
    // Back-off counts from the failed attempt itself.
    const failedAtMs = this.#failedAtMs.get(key);
    const untilMs = failedAtMs === undefined ? undefined : this.#backoff.blockedUntilMs(key, failedAtMs, clock.monotonicMs());
    if (untilMs !== undefined) {
      const message = `Back-off pulling image ${quoted(input)}`;
      input.event("Normal", "BackOff", message);
      const cause = this.#failure.get(key);
      return {
        reason: "ImagePullBackOff",
        message: cause === undefined ? message : `${message}: ErrImagePull: ${cause}`,
        retryAtMs: untilMs,
      };
    }
    const queuedAtMs = clock.monotonicMs();
    input.event("Normal", "Pulling", `Pulling image ${quoted(input)}`);
    try {
      const pulled = await this.#inOrder(async () => {
        const startedAtMs = clock.monotonicMs();
        const { id, status } = await this.#pullAndRecord(image, input);
        const nowMs = clock.monotonicMs();
        const sizes = status === undefined ? "" : ` Image size: ${status.size} bytes.`;
        input.event(
          "Normal",
          "Pulled",
          `Successfully pulled image ${quoted(input)} in ${formatSpan(nowMs - startedAtMs)} (${formatSpan(nowMs - queuedAtMs)} including waiting).${sizes}`,
        );
        return status === undefined ? { id, user: { uid: undefined, username: "" } } : toPulled(status);
      });
      this.#failedAtMs.delete(key);
      this.#failure.delete(key);
      return pulled;
    } catch (error) {
      if (input.signal.aborted) throw error;
      const nowMs = clock.monotonicMs();
      const cause = describePullError(error);
      this.#backoff.next(key, failedAtMs ?? nowMs, nowMs);
      this.#failedAtMs.set(key, nowMs);
      this.#failure.set(key, cause);
      input.event("Warning", "Failed", `Failed to pull image ${quoted(input)}: ${cause}`);
      // The next sync comes at the usual retry, and shows ImagePullBackOff for the rest of the delay.
      return { reason: "ErrImagePull", message: cause };
    }
  }
  readonly #failedAtMs = new Map<string, number>();
  readonly #failure = new Map<string, string>();

  forget(uid: string): void {
    for (const map of [this.#failedAtMs, this.#failure]) {
      for (const key of map.keys()) if (key.startsWith(`${uid}_`)) map.delete(key);
    }
    this.#backoff.collect(this.options.clock.monotonicMs());
  }

  // M3.
  async #mayUse(image: string, id: string, input: EnsureInput): Promise<boolean> {
    const { records } = this.options;
    const record = await records.read(id);
    if (record === undefined && !(await records.wasBegun(image))) return true;
    if (mayUseImage(record, image, [])) return true;
    // The pull that follows reports why the secrets cannot be read.
    const credentials = await this.#credentials(image, input.pod, input.signal).catch(() => []);
    return mayUseImage(
      record,
      image,
      credentials.map((credential) => credential.secret),
    );
  }

  async #pullAndRecord(image: string, input: EnsureInput): Promise<{ id: string; status: wire.Image | undefined }> {
    const { cri, clock, records } = this.options;
    const secrets = await this.#credentials(image, input.pod, input.signal);
    // The note of an earlier pull is not this one's to take back: that one may have brought the image.
    const isNoted = secrets.length > 0 && !(await records.wasBegun(image));
    if (isNoted) await records.begin(image);
    try {
      const { id, secret } = await this.#pull(image, secrets, input);
      const status = await cri.imageStatus(id === "" ? image : id, { signal: input.signal });
      const imageRef = status?.id ?? id;
      const now = formatTime(clock.wallMs());
      await records.end(image, recordPull(await records.read(imageRef), { image, imageRef, secret, now }));
      return { id: imageRef, status };
    } catch (error) {
      // An interrupted pull may continue in the runtime, so the record that it began stays on disk.
      if (isNoted && !input.signal.aborted) await records.end(image, undefined);
      throw error;
    }
  }

  async #pull(
    image: string,
    secrets: readonly SecretCredential[],
    input: EnsureInput,
  ): Promise<{ id: string; secret: PullSecret | undefined }> {
    const { cri } = this.options;
    const { sandboxConfig, signal } = input;
    const ofNode = pullCredentials(image, (await this.options.nodeCredentials?.(image)) ?? [], decodeBase64Text);
    const credentials = [...secrets, ...ofNode.map((credential) => ({ ...credential, secret: undefined }))];
    if (credentials.length === 0) return { id: await cri.pullImage(image, undefined, sandboxConfig, { signal }), secret: undefined };
    const failures = new Set<string>();
    for (const { username, password, secret } of credentials) {
      try {
        return { id: await cri.pullImage(image, { username, password }, sandboxConfig, { signal }), secret };
      } catch (error) {
        if (input.signal.aborted) throw error;
        failures.add(describePullError(error));
      }
    }
    const text = [...failures].join(", ");
    throw new Error(failures.size > 1 ? `[${text}]` : text);
  }

  async #credentials(image: string, pod: corev1.Pod, signal: AbortSignal): Promise<SecretCredential[]> {
    const names = (pod.spec?.imagePullSecrets ?? []).flatMap((reference) =>
      reference.name === undefined || reference.name === "" ? [] : [reference.name],
    );
    if (names.length === 0) return [];
    const secrets = await this.options.objects.getAll<corev1.Secret>(resources.secrets, podNamespace(pod), names, signal, pod);
    const configs = [...secrets.values()].flatMap((secret) => {
      const text = dockerConfigOf(secret);
      return text === undefined ? [] : [{ text, metadata: secret.metadata ?? {} }];
    });
    const texts = configs.map(({ text }) => text);
    return pullCredentials(image, texts, decodeBase64Text).map((credential) => {
      const { uid = "", namespace = "", name = "" } = configs[credential.config]?.metadata ?? {};
      return { ...credential, secret: { uid, namespace, name, credentialHash: hashCredential(credential) } };
    });
  }

  // M1.
  #inOrder<T>(task: () => Promise<T>): Promise<T> {
    if (!this.options.serialize) return task();
    const result = this.#queue.then(task);
    this.#queue = result.then(
      () => undefined,
      () => undefined,
    );
    return result;
  }
}

/** Events name the image as the pod does, without a default tag. */
const quoted = ({ container }: EnsureInput): string => JSON.stringify(container.image ?? "");

const isCopyOf = ({ digest }: PreloadedImage, image: wire.Image | undefined): boolean =>
  image !== undefined && (digest === undefined || image.repoDigests.some((name) => name.endsWith(`@${digest}`)));

const decodeBase64Text = (text: string): string => decodeUTF8(decodeBase64(text));

/** Only a Secret of one of the two types for registries counts. */
function dockerConfigOf({ type, data = {} }: corev1.Secret): string | undefined {
  const { ".dockerconfigjson": current, ".dockercfg": legacy } = data;
  if (type === "kubernetes.io/dockerconfigjson" && current) return decodeBase64Text(current);
  return type === "kubernetes.io/dockercfg" && legacy ? `{"auths":${decodeBase64Text(legacy)}}` : undefined;
}

function hashCredential({ username, password, email }: RegistryCredential): string {
  return createHash("sha256").update(JSON.stringify({ username, password, email })).digest("hex");
}

function toPulled(image: wire.Image): PulledImage {
  return { id: image.id, user: { uid: image.uid === undefined ? undefined : Number(image.uid.value), username: image.username } };
}

/** Go's text of a span with millisecond precision: "1.234s", "76ms". */
function formatSpan(ms: number): string {
  return formatDurationNs(BigInt(Math.floor(ms)) * 1_000_000n);
}
