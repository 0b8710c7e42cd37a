// A Service by which pods find one port of the api-servers. Each api-server keeps a lease on its address; the endpoints are the living leases.
//
// Owns:  this server's lease, and the Service, Endpoints and EndpointSlice of one ServiceIdentity.
// K1. An address leaves the endpoints when its lease ran out or its server stopped, and only then.
// K2. An address that means another machine to everyone (loopback, link-local) is no endpoint: without any other there are none.
// Source: pkg/controlplane/reconcilers/lease.go, pkg/controlplane/controller/kubernetesservice.

import { cloneJSON, hasReason, isStatusError, semanticEqual, withoutKind } from "@lenj/apimachinery";
import { type Clock, ignoring, type Logger, pause } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { GroupResource, KubeObject, ObjectReader, ObjectWriter } from "../auth/ports.js";
import { isGlobalUnicast, parseIP } from "../core/ip-range.js";
import type { ObjectStorage } from "../core/storage.js";

const intervalMs = 10_000;
/** At the start of a cluster the namespace may not be there yet. */
const retryMs = 500;
const leaseSeconds = 15;
const services = { group: "", resource: "services" } as const;
const endpoints = { group: "", resource: "endpoints" } as const;
const endpointSlices = { group: "discovery.k8s.io", resource: "endpointslices" } as const;

interface ServiceIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly provider: string;
  readonly portName: string;
  /** Each Service has its own leases, because not every api-server of a cluster need serve its port. */
  readonly leasePrefix: string;
}

export const restService: ServiceIdentity = {
  namespace: "default",
  name: "kubernetes",
  provider: "kubernetes",
  portName: "https",
  leasePrefix: "masterleases/",
};

/** A second port of `kubernetes` would show in every pod's environment, and conformance tests compare that Service with upstream's. */
export const grpcService: ServiceIdentity = {
  namespace: "kube-system",
  name: "lenj-api",
  provider: "lenj",
  portName: "grpc",
  leasePrefix: "grpcleases/",
};

export interface KubernetesServiceOptions extends ServiceIdentity {
  readonly storage: ObjectStorage;
  readonly keyRoot: string;
  readonly reader: ObjectReader;
  readonly writer: ObjectWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** This server's address and port, as others reach it. */
  readonly address: string;
  readonly port: number;
  /** Default: any free address. */
  readonly clusterIP?: string;
  /** 0, the default: the service is not of type NodePort. */
  readonly nodePort?: number;
}

export class KubernetesService {
  readonly #options: KubernetesServiceOptions;
  readonly #leaseKey: string;

  constructor(options: KubernetesServiceOptions) {
    this.#options = options;
    this.#leaseKey = `${options.keyRoot}${options.leasePrefix}${options.address}`;
  }

  /** Keeps everything as it should be until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger, name } = this.#options;
    while (!signal.aborted) {
      let waitMs = intervalMs;
      try {
        await this.reconcile(signal);
      } catch (error) {
        waitMs = retryMs;
        if (!signal.aborted && !isStatusError(error, "NotFound")) logger.warn(`Cannot reconcile the ${name} service`, { error });
      }
      await pause(clock, waitMs, signal);
    }
  }

  async reconcile(signal: AbortSignal): Promise<void> {
    await this.#renewLease();
    await this.#ensureService(signal);
    // On a machine so busy that its lease has ended again, this server still answers.
    await this.#writeEndpoints([...new Set([this.#options.address, ...(await this.#livingAddresses())])], signal);
  }

  /** Takes this server's address out at once, in place of waiting for its lease to end. */
  async leave(signal: AbortSignal): Promise<void> {
    const { storage } = this.#options;
    const { record } = await storage.get(this.#leaseKey, { signal });
    if (record !== undefined) await storage.delete(this.#leaseKey, record.revision, { signal });
    const others = await this.#livingAddresses();
    // Endpoints without an address help nobody: the last server leaves its own in place.
    if (others.length > 0) await this.#writeEndpoints(others, signal);
  }

  async #renewLease(): Promise<void> {
    const { storage, address } = this.#options;
    const value = encodeUTF8(
      JSON.stringify({ kind: "Endpoints", apiVersion: "v1", metadata: {}, subsets: [{ addresses: [{ ip: address }] }] }),
    );
    const { record } = await storage.get(this.#leaseKey);
    const options = { ttlSeconds: leaseSeconds };
    const outcome =
      record === undefined
        ? await storage.create(this.#leaseKey, value, options)
        : await storage.replace(this.#leaseKey, value, record.revision, options);
    if (!outcome.done && outcome.current !== undefined) await storage.replace(this.#leaseKey, value, outcome.current.revision, options);
  }

  async #livingAddresses(): Promise<string[]> {
    const prefix = `${this.#options.keyRoot}${this.#options.leasePrefix}`;
    const { records } = await this.#options.storage.list({ prefix });
    return records.map(({ key }) => key.slice(prefix.length)).filter((address) => parseIP(address) !== undefined);
  }

  async #ensureService(signal: AbortSignal): Promise<void> {
    const { reader, namespace, name, provider, portName, clusterIP, nodePort = 0, port } = this.#options;
    if (reader.get(services, namespace, name) !== undefined) return;
    const spec: corev1.ServiceSpec = {
      type: nodePort > 0 ? "NodePort" : "ClusterIP",
      ...(clusterIP !== undefined && { clusterIP }),
      ports: [{ name: portName, protocol: "TCP", port: 443, targetPort: port, ...(nodePort > 0 && { nodePort }) }],
      sessionAffinity: "None",
    };
    const service: corev1.Service = {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name, namespace, labels: { component: "apiserver", provider } },
      spec,
    };
    await this.#create(services, service, signal);
  }

  async #writeEndpoints(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const { namespace, name, portName, port } = this.#options;
    const sorted = addresses.filter(isGlobalUnicast).sort(); // K2
    if (sorted.length === 0) return;
    const metadata = { name, namespace, labels: { "endpointslice.kubernetes.io/skip-mirror": "true" } };
    const subsets = [
      { addresses: sorted.map((ip) => ({ ip })), ports: [{ name: portName, port, protocol: "TCP" }] },
    ] as corev1.EndpointSubset[];
    await this.#write(endpoints, { apiVersion: "v1", kind: "Endpoints", metadata, subsets } as corev1.Endpoints, signal);
    const slice = {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name, namespace, labels: { "kubernetes.io/service-name": name } },
      addressType: parseIP(sorted[0] ?? "")?.family ?? "IPv4",
      endpoints: sorted.map((address) => ({ addresses: [address], conditions: { ready: true } })),
      ports: [{ name: portName, port, protocol: "TCP" }],
    } as discoveryv1.EndpointSlice;
    await this.#write(endpointSlices, slice, signal);
  }

  /** Creates the object, or brings everything but its metadata to the wanted state. */
  async #write(resource: GroupResource, wanted: KubeObject, signal: AbortSignal): Promise<void> {
    const { reader, writer, namespace, name } = this.#options;
    const present = reader.get(resource, namespace, name);
    if (present === undefined) return this.#create(resource, wanted, signal);
    const next = {
      ...cloneJSON(wanted),
      metadata: { ...cloneJSON(present.metadata ?? {}), labels: { ...present.metadata?.labels, ...wanted.metadata?.labels } },
    };
    if (semanticEqual(withoutKind(next), withoutKind(present))) return;
    try {
      await writer.update(resource, namespace, next, signal);
    } catch (error) {
      // Another api-server wrote in between: the next round looks again.
      if (!isStatusError(error, "Conflict") && !isStatusError(error, "NotFound")) throw error;
    }
  }

  async #create(resource: GroupResource, object: KubeObject, signal: AbortSignal): Promise<void> {
    const { writer, namespace } = this.#options;
    await writer.create(resource, namespace, object, signal).catch(ignoring(hasReason("AlreadyExists")));
  }
}
