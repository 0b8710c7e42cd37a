// Sends questions of pods only to the replicas of cluster DNS that answer.
import { type Clock, type Logger, pause } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { discoveryv1 } from "@lenj/proto/k8s";
import { readPage } from "../../../../status/drivers/read-page.js";
import { dnsAddress, dnsHealthPort, ordinals } from "../../../../topology/addresses.js";
import { dnsEndpoints, dnsSlice } from "../../../../topology/cluster-objects.js";
import { ensureObject } from "../../../drivers/ensure-object.js";

const lookMs = 1_000;

/** Ends with `signal`; at once, when there is one replica: nobody else could answer. */
export async function keepDNSEndpoints(
  replicas: number,
  isWanted: (name: string) => boolean,
  { client, clock, logger, signal }: { client: ApiClient; clock: Clock; logger: Logger; signal: AbortSignal },
): Promise<void> {
  for (let told = ""; !signal.aborted;) {
    const areWanted = ordinals(replicas).map((n) => isWanted(`dns-${n}`));
    const answers = replicas === 1 ? [true] : await Promise.all(areWanted.map((one, position) => one && isReady(position + 1)));
    // If none does, it is as well to ask them all.
    const endpoints = dnsEndpoints(answers.includes(true) ? answers : areWanted);
    const wanted = JSON.stringify(endpoints);
    if (wanted !== told) {
      try {
        await client.patch(resources.endpointSlices, dnsSlice, { type: "merge", body: { endpoints } }, { signal });
        await applyEndpoints(client, endpoints, signal);
        told = wanted;
        if (replicas === 1) return;
      } catch (error) {
        if (!signal.aborted) logger.debug("The endpoints of cluster DNS stay as they are", { error });
      }
    }
    await pause(clock, lookMs, signal);
  }
}

/** For clients that still read Endpoints, as Prometheus does by default for a ServiceMonitor. */
async function applyEndpoints(client: ApiClient, endpoints: readonly discoveryv1.Endpoint[], signal: AbortSignal): Promise<void> {
  const name = { namespace: dnsSlice.namespace, name: "kube-dns" };
  const { ports } = await client.get<discoveryv1.EndpointSlice>(resources.endpointSlices, dnsSlice, { signal });
  const addresses = endpoints.filter(({ conditions }) => conditions?.ready === true).map(({ addresses }) => ({ ip: addresses?.[0] }));
  const labels = { "k8s-app": "kube-dns", "endpointslice.kubernetes.io/skip-mirror": "true" };
  const object = {
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: { ...name, labels },
    subsets: addresses.length === 0 ? [] : [{ addresses, ports }],
  };
  await ensureObject(client, { resource: resources.endpoints, object }, { signal });
  await client.patch(resources.endpoints, name, { type: "merge", body: { subsets: object.subsets } }, { signal });
}

async function isReady(ordinal: number): Promise<boolean> {
  return (await readPage(`http://${dnsAddress(ordinal)}:${dnsHealthPort}/readyz`)) !== undefined;
}
