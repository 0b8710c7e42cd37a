// Remembers on which day a token kept in a Secret was last used, so that the controller-manager can tell which ones nobody needs.
//
// LT1. It is written once a day and Secret at most, and no request waits for it.
// Source: pkg/serviceaccount/legacy.go, pkg/controlplane/controller/legacytokentracking; KEP-2799.
import { isStatusError } from "@lenj/apimachinery";
import type { Clock, Logger } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { namespacesHook } from "../../bootstrap/system-objects.js";
import type { KubeObject, ObjectReader, ObjectWriter, PostStartHook } from "../ports.js";

const lastUsedLabel = "kubernetes.io/legacy-token-last-used";
const configMaps = { group: "", resource: "configmaps" } as const;
const namespace = "kube-system";
const name = "kube-apiserver-legacy-service-account-token-tracking";

export class LegacyTokenUse {
  /** From the moment that the server can write. */
  #writer: ObjectWriter | undefined;
  readonly #writing = new Map<string, Promise<void>>();

  constructor(
    readonly reader: ObjectReader,
    readonly clock: Clock,
    readonly logger: Logger,
  ) {}

  /** Says since when it is remembered: what was used before, nobody knows. */
  get hook(): PostStartHook {
    return {
      name: "start-legacy-token-tracking-controller",
      isOptional: true,
      run: async ({ writer, signal }) => {
        this.#writer = writer;
        // The hooks run side by side, and this one needs a namespace.
        await namespacesHook.run({ reader: this.reader, writer, signal });
        if (this.reader.get(configMaps, namespace, name) !== undefined) return;
        const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { since: this.#today() } };
        await writer.create(configMaps, namespace, object as KubeObject, signal).catch((error: unknown) => {
          // Another api-server was quicker.
          if (!isStatusError(error, "AlreadyExists")) throw error;
        });
      },
    };
  }

  /** LT1. */
  onUsed(secret: KubeObject & corev1.Secret): void {
    const { uid = "", namespace: where = "", labels } = secret.metadata ?? {};
    const today = this.#today();
    // The clock of another api-server may be ahead.
    if (this.#writer === undefined || this.#writing.has(uid) || (labels?.[lastUsedLabel] ?? "") >= today) return;
    const marked = { ...secret, metadata: { ...secret.metadata, labels: { ...labels, [lastUsedLabel]: today } } };
    const writing = this.#writer
      .update({ group: "", resource: "secrets" }, where, marked)
      .catch((error: unknown) => {
        // Changed or gone meanwhile: the next use tries again.
        if (!isStatusError(error, "Conflict") && !isStatusError(error, "NotFound"))
          this.logger.warn("Cannot record the use of a token", { secret: `${where}/${secret.metadata?.name ?? ""}`, error });
      })
      .then(() => void this.#writing.delete(uid));
    this.#writing.set(uid, writing);
  }

  async close(): Promise<void> {
    this.#writer = undefined;
    await Promise.all(this.#writing.values());
  }

  #today(): string {
    return new Date(this.clock.wallMs()).toISOString().slice(0, 10);
  }
}
