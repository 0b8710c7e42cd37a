// Claims, classes and devices as the scheduler knows them, with the devices that it has just given away.
//
// DC1. Devices given to a claim are in use from then on, until the watch shows the claim with them or the write has failed.
//      What is for a claim that is not written yet is kept by the uid of its pod.
// DC2. Before all claims are known, none is: a device could seem free that is not.
import type { Informer, InformerFactory } from "@lenj/client";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { RaiseEvent } from "../core/cluster-events.js";
import type { DeviceUse, DeviceView } from "../core/node-snapshot.js";
import { classOfResource, extendedClaimAnnotation } from "../plugins/dynamic-resources/extended-resources.js";
import { usesOf } from "../plugins/dynamic-resources/inventory.js";
import { onChange } from "./on-change.js";

const group = { group: "resource.k8s.io", version: "v1" };

export class DeviceCache implements DeviceView {
  readonly #claims: Informer<resourcev1.ResourceClaim>;
  readonly #classes: Informer<resourcev1.DeviceClass>;
  readonly #slices: Informer<resourcev1.ResourceSlice>;
  /** DC1, by the claim's uid. */
  readonly #pending = new Map<string, readonly DeviceUse[]>();
  /** By the uid of the pod. */
  readonly #extended = new Map<string, resourcev1.ResourceClaim>();
  /** As far as somebody asked. */
  readonly #classByResource = new Map<string, resourcev1.DeviceClass | undefined>();
  /** Gathered when somebody asks. */
  #uses: readonly DeviceUse[] | undefined;
  #inUse: ReadonlySet<string> = new Set();

  constructor(informers: InformerFactory, raise: RaiseEvent) {
    this.#claims = informers.informer<resourcev1.ResourceClaim>({ ...group, resource: "resourceclaims" });
    this.#classes = informers.informer<resourcev1.DeviceClass>({ ...group, resource: "deviceclasses" });
    this.#slices = informers.informer<resourcev1.ResourceSlice>({ ...group, resource: "resourceslices" });
    const onClaim = (claim: resourcev1.ResourceClaim): void => {
      const pod = podOfExtended(claim);
      if (pod !== undefined) this.#extended.set(pod, claim);
      if (claim.status?.allocation !== undefined) for (const uid of [claim.metadata?.uid, pod]) this.#pending.delete(uid ?? "");
      this.#uses = undefined;
    };
    const onClaimGone = (claim: resourcev1.ResourceClaim): void => {
      onClaim(claim);
      this.#extended.delete(podOfExtended(claim) ?? "");
    };
    this.#claims.addHandler({
      ...onChange<resourcev1.ResourceClaim>((change) => {
        onClaim(change.after);
        raise("ResourceClaim", change);
      }),
      onDelete: onClaimGone,
    });
    this.#slices.addHandler(onChange((change) => raise("ResourceSlice", change)));
    this.#classes.addHandler({
      ...onChange<resourcev1.DeviceClass>((change) => {
        this.#classByResource.clear();
        raise("DeviceClass", change);
      }),
      onDelete: () => this.#classByResource.clear(),
    });
  }

  whenSynced(signal: AbortSignal): Promise<void> {
    return this.#claims.whenSynced(signal);
  }

  claim(namespace: string, name: string): resourcev1.ResourceClaim | undefined {
    return this.#claims.hasSynced ? this.#claims.lister.get(namespace, name) : undefined;
  }

  deviceClass(name: string): resourcev1.DeviceClass | undefined {
    return this.#classes.lister.get(undefined, name);
  }

  classOfResource(resource: string): resourcev1.DeviceClass | undefined {
    const known = this.#classByResource;
    if (!known.has(resource)) known.set(resource, classOfResource(resource, this.#classes.lister.list()));
    return known.get(resource);
  }

  extendedClaim(podUID: string): resourcev1.ResourceClaim | undefined {
    return this.#extended.get(podUID);
  }

  slices(): readonly resourcev1.ResourceSlice[] {
    return this.#slices.lister.list();
  }

  isInUse(device: string): boolean {
    this.uses();
    return this.#inUse.has(device);
  }

  uses(): readonly DeviceUse[] {
    if (this.#uses === undefined) {
      this.#uses = [...this.#claims.lister.list().flatMap(devicesOf), ...[...this.#pending.values()].flat()];
      this.#inUse = new Set(this.#uses.flatMap(({ device, capacity }) => (capacity === undefined ? [device] : [])));
    }
    return this.#uses;
  }

  isPending(claimUID: string): boolean {
    return this.#pending.has(claimUID);
  }

  take(devices: ReadonlyMap<string, readonly DeviceUse[]>): void {
    for (const [claim, uses] of devices) this.#pending.set(claim, uses);
    this.#uses = undefined;
  }

  giveBack(devices: ReadonlyMap<string, readonly DeviceUse[]>): void {
    for (const claim of devices.keys()) this.#pending.delete(claim);
    this.#uses = undefined;
  }
}

export const resourceClaims = { ...group, resource: "resourceclaims" };

/** The uid of the pod whose extended resources the claim is for. */
const podOfExtended = ({ metadata }: resourcev1.ResourceClaim): string | undefined =>
  metadata?.annotations?.[extendedClaimAnnotation] === "true"
    ? metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid
    : undefined;

const devicesOf = ({ status }: resourcev1.ResourceClaim): DeviceUse[] => usesOf(status?.allocation);
