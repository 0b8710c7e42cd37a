// Resolves the names that a pod would use, through the API.
//
// N1. A name that was resolved once stays usable while the api-server is down, as it does with the cluster's DNS.
// N2. As in that DNS, a pod has a name only while its endpoint is ready.
import { parseIP } from "@lenj/base";
import { resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { RunPorts } from "./ports.js";
import { withDeadline, withTimeout } from "./waiting.js";

const cacheMs = 1_000;
/** A connection does not use older addresses of pods, unless the api-server needs longer than `refreshWaitMsMax`. */
const [staleMs, refreshWaitMsMax] = [2_000, 200];
const lookupTimeoutMs = 10_000;
const aliasesMax = 8;

export class NoSuchHostError extends Error {}

interface Answer {
  readonly addresses: readonly string[];
  readonly isHeadless: boolean;
}

export class ServiceNames {
  readonly #addresses = new Map<string, Answer & { atMs: number }>();

  constructor(readonly ports: Pick<RunPorts, "client" | "clock">) {}

  /** At least one address. A headless Service has one for each ready pod. */
  async resolve(host: string, namespace: string): Promise<readonly string[]> {
    if (parseIP(host) !== undefined) return [host];
    const ofPod = /^(\d+-\d+-\d+-\d+)\.[^.]+\.pod(\.cluster\.local\.?)?$/.exec(host)?.[1];
    if (ofPod !== undefined) return [ofPod.replaceAll("-", ".")];
    const { clock } = this.ports;
    const key = `${namespace}/${host}`;
    const refresh = async (): Promise<readonly string[]> => {
      const answer = await withDeadline(clock, lookupTimeoutMs, (signal) => this.#lookUp(host, namespace, signal)).catch(
        (error: unknown) => {
          if (error instanceof NoSuchHostError) this.#addresses.delete(key);
          throw error;
        },
      );
      this.#addresses.set(key, { ...answer, atMs: clock.monotonicMs() });
      return answer.addresses;
    };
    const cached = this.#addresses.get(key);
    if (cached === undefined) return await refresh();
    const ageMs = clock.monotonicMs() - cached.atMs;
    if (ageMs <= cacheMs) return cached.addresses;
    cached.atMs += ageMs;
    const refreshed = refresh().catch(() => {}); // N1
    if (cached.isHeadless && ageMs > staleMs)
      await withTimeout(clock, refreshWaitMsMax, new AbortController().signal, () => refreshed).catch(() => {});
    return this.#addresses.get(key)?.addresses ?? (await refresh());
  }

  /** [POD.]SERVICE[.NAMESPACE[.svc[.cluster.local]]], in the order of a pod's search path. */
  async #lookUp(host: string, defaultNamespace: string, signal: AbortSignal, aliases = 0): Promise<Answer> {
    const { client } = this.ports;
    for (const name of [`${host}.${defaultNamespace}`, host.replace(/\.svc(\.cluster\.local\.?)?$/, "")]) {
      const [namespace = "", service, pod, ...more] = name.split(".").reverse();
      if (service === undefined || more.length > 0) continue;
      const services = await client.list<corev1.Service>(resources.services, {
        namespace,
        fieldSelector: `metadata.name=${service}`,
        signal,
      });
      const { clusterIP = "", externalName, type } = services.items[0]?.spec ?? {};
      if (pod === undefined && parseIP(clusterIP) !== undefined) return { addresses: [clusterIP], isHeadless: false };
      if (pod === undefined && type === "ExternalName" && externalName && aliases < aliasesMax)
        return await this.#lookUp(externalName, namespace, signal, aliases + 1);
      const labelSelector = `kubernetes.io/service-name=${service}`;
      const slices = await client.list<discoveryv1.EndpointSlice>(resources.endpointSlices, { namespace, labelSelector, signal });
      const addresses = slices.items
        .flatMap(({ endpoints, addressType }) => (addressType === "IPv4" ? (endpoints ?? []) : []))
        .filter(({ hostname, conditions }) => conditions?.ready !== false && (pod === undefined || hostname === pod)) // N2
        .flatMap((endpoint) => endpoint.addresses?.[0] ?? []);
      if (addresses.length > 0) return { addresses, isHeadless: true };
    }
    throw new NoSuchHostError(`cannot resolve ${host} in namespace ${defaultNamespace}: no such Service or ready endpoint`);
  }
}
