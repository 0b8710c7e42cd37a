// Bound service account tokens by TokenRequest, renewed before they expire. Upstream: pkg/kubelet/token.

import { formatTime } from "@lenj/apimachinery";
import type { Clock, Random } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import type { authenticationv1, corev1 } from "@lenj/proto/k8s";
import { podName, podNamespace, podUID } from "../pods/core/identity.js";
import { parseTime } from "../pods/core/parse-time.js";
import type { GrantedToken, PodTokens } from "../pods/pod-ports.js";
import { orLastKnown } from "./last-known.js";

interface Issued {
  readonly token: string;
  readonly expiresAtMs: number;
  readonly renewAtMs: number;
}

const maxAgeMs = 24 * 3600_000;
const maxJitterMs = 10_000;

export class TokenSource implements PodTokens {
  readonly #issued = new Map<string, Issued>();

  constructor(readonly options: { readonly client: ApiClient; readonly clock: Clock; readonly random: Random }) {}

  async token(pod: corev1.Pod, projection: corev1.ServiceAccountTokenProjection, signal?: AbortSignal): Promise<string> {
    return (await this.#issue(pod, projection, signal)).token;
  }

  async grant(pod: corev1.Pod, projection: corev1.ServiceAccountTokenProjection, signal?: AbortSignal): Promise<GrantedToken> {
    const { token, expiresAtMs } = await this.#issue(pod, projection, signal);
    return { token, expirationTimestamp: formatTime(expiresAtMs) };
  }

  /** A token bound to the pod: the one in use until four fifths of its life, or a day, have passed. */
  async #issue(pod: corev1.Pod, projection: corev1.ServiceAccountTokenProjection, signal?: AbortSignal): Promise<Issued> {
    const { client, clock, random } = this.options;
    const key = [podUID(pod), projection.audience ?? "", projection.expirationSeconds ?? 3600].join("/");
    const known = this.#issued.get(key);
    const nowMs = clock.wallMs();
    if (known !== undefined && nowMs < known.renewAtMs) return known;
    const name = pod.spec?.serviceAccountName ?? "default";
    const request: authenticationv1.TokenRequest & KubeObject = {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenRequest",
      spec: {
        audiences: projection.audience === undefined || projection.audience === "" ? [] : [projection.audience],
        expirationSeconds: projection.expirationSeconds ?? 3600,
        boundObjectRef: { apiVersion: "v1", kind: "Pod", name: podName(pod), uid: podUID(pod) },
      },
    };
    const options = { subresource: "token", namespace: podNamespace(pod), name, ...(signal === undefined ? {} : { signal }) };
    const renewal = client.create<typeof request>(resources.serviceAccounts, request, options).then(({ status }) => {
      const expiresAtMs = parseTime(status?.expirationTimestamp ?? "") ?? nowMs + 3600_000;
      const renewAfterMs = Math.min((expiresAtMs - nowMs) * 0.8, maxAgeMs);
      const renewAtMs = nowMs + renewAfterMs - random.next() * Math.min(maxJitterMs, renewAfterMs / 10);
      const issued = { token: status?.token ?? "", expiresAtMs, renewAtMs };
      if (this.#issued.get(key) === known) this.#issued.set(key, issued);
      return issued;
    });
    // One that is still valid serves on; the next refresh tries again.
    return await (known !== undefined && nowMs < known.expiresAtMs ? orLastKnown(clock, renewal, known) : renewal).catch((error: Error) => {
      throw new Error(`failed to fetch token: ${error.message}`, { cause: error });
    });
  }

  forget(uid: string): void {
    for (const key of this.#issued.keys()) if (key.startsWith(`${uid}/`)) this.#issued.delete(key);
  }
}
