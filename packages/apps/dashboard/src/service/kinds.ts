// Finds the resource of a kind by discovery.
import type { ObjectKey, ServedResource } from "@lenj/client";
import { readDiscovery } from "@lenj/client/raw/read";
import type { RawTransport } from "@lenj/client/raw/transport";
import { formatKind, type KindRef, type ObjectRef } from "../model/object-ref.js";

export class Kinds {
  #served: readonly ServedResource[] = [];

  constructor(readonly transport: RawTransport) {}

  async refresh(signal: AbortSignal): Promise<readonly ServedResource[]> {
    this.#served = (await readDiscovery(this.transport, signal)).resources;
    return this.#served;
  }

  async resolve(ref: KindRef, signal: AbortSignal): Promise<ServedResource> {
    const matches = ({ group, kind, resource }: ServedResource): boolean => group === ref.group && [kind, resource].includes(ref.kind);
    const found = this.#served.find(matches) ?? (await this.refresh(signal)).find(matches);
    if (found === undefined) throw new Error(`The cluster does not serve the kind ${JSON.stringify(formatKind(ref))}`);
    return found;
  }

  async locate(ref: ObjectRef, signal: AbortSignal): Promise<[ServedResource, ObjectKey]> {
    const resource = await this.resolve(ref, signal);
    return [resource, { ...scopeIn(resource, ref.namespace), name: ref.name }];
  }
}

/** Drops the namespace for a cluster-scoped resource. */
export const scopeIn = ({ namespaced }: ServedResource, namespace: string | undefined): { namespace?: string } =>
  namespaced && namespace ? { namespace } : {};
