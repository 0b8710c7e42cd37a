// What services have allocated: cluster IPs and node ports, taken before the service is written and given back when it is not.
// Source: pkg/registry/core/service/storage (alloc.go, storage.go).

import { keepServiceAllocations } from "@lenj/api";
import {
  type FieldError,
  field,
  isStatusError,
  type KubernetesObject,
  newInternalError,
  newInvalid,
  newPlainError,
  type ResourceDeclaration,
} from "@lenj/apimachinery";
import type { Logger } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { parseIP } from "../core/ip-range.js";
import type { DirectWriter } from "../handlers/direct-writer.js";
import type { FinishWrite, ResourceExtension } from "../handlers/extension.js";
import { type AddressAllocator, type AddressOwner, AllocationError } from "./address-allocator.js";
import { canonicalIP, chooseFamilies } from "./ip-families.js";
import type { PortAllocator } from "./port-allocator.js";

export interface ServiceAllocators {
  /** The primary family first. */
  readonly addresses: readonly AddressAllocator[];
  readonly ports: PortAllocator;
}

type Spec = corev1.ServiceSpec;

const kind = { group: "", kind: "Service" } as const;

export function createServiceExtension(
  allocators: ServiceAllocators,
  { writer, logger }: { readonly writer: Pick<DirectWriter, "deleteAlong">; readonly logger: Logger },
): ResourceExtension {
  const run = async (
    object: KubernetesObject,
    old: KubernetesObject | undefined,
    dryRun: boolean,
    { strategy }: ResourceDeclaration,
  ): Promise<FinishWrite> => {
    const service = object as corev1.Service;
    const transaction = new Allocation(allocators, service, (old as corev1.Service | undefined)?.spec, dryRun);
    try {
      await transaction.take(() => strategy.validateEarly?.(object) ?? []);
    } catch (error) {
      await transaction.finish(false);
      throw error;
    }
    return (committed) => transaction.finish(committed);
  };
  return {
    beginCreate: (object, { endpoint }, dryRun) => run(object, undefined, dryRun, endpoint.declaration),
    beginUpdate: (object, old, { endpoint }, dryRun) => run(object, old, dryRun, endpoint.declaration),
    afterDelete: async (object) => {
      const { metadata: { namespace = "", name = "" } = {}, spec } = object as corev1.Service;
      // Whoever wrote them. The Service is gone already, so a failure is not the client's.
      await writer.deleteAlong({ group: "", resource: "endpoints" }, namespace, name).catch((error: unknown) => {
        if (!isStatusError(error, "NotFound")) logger.warn("Cannot delete the Endpoints of a deleted Service", { namespace, name, error });
      });
      await Promise.all(addressesOf(spec).map((address) => release(allocators, address)));
      await allocators.ports.release(portsOf(spec));
    },
  };
}

/** One write's changes of what is allocated. */
class Allocation {
  readonly #taken: { addresses: string[]; ports: number[] } = { addresses: [], ports: [] };

  constructor(
    private readonly allocators: ServiceAllocators,
    private readonly service: corev1.Service,
    private readonly before: Spec | undefined,
    private readonly dryRun: boolean,
  ) {}

  async take(validate: () => FieldError[]): Promise<void> {
    const spec = (this.service.spec ??= {});
    if (this.before !== undefined) keepServiceAllocations(this.service, { spec: this.before });
    if (spec.type === "ExternalName") return;
    const errors = chooseFamilies(
      spec,
      this.before,
      this.allocators.addresses.map(({ family }) => family),
      validate,
    );
    if (errors.length > 0) throw newInvalid(kind, this.service.metadata?.name ?? "", errors);
    await this.#takeAddresses(spec);
    if (spec.type === "NodePort" || spec.type === "LoadBalancer") await this.#takePorts(spec);
  }

  /** Gives back what a failed write took, or what a successful one no longer needs. */
  async finish(committed: boolean): Promise<void> {
    if (this.dryRun) return;
    const kept = committed
      ? { addresses: addressesOf(this.service.spec), ports: portsOf(this.service.spec) }
      : { addresses: addressesOf(this.before), ports: portsOf(this.before) };
    const held = committed ? { addresses: addressesOf(this.before), ports: portsOf(this.before) } : this.#taken;
    await Promise.all(
      held.addresses.filter((address) => !kept.addresses.includes(address)).map((address) => release(this.allocators, address)),
    );
    const ports = held.ports.filter((port) => !kept.ports.includes(port));
    if (ports.length > 0) await this.allocators.ports.release(ports);
  }

  async #takeAddresses(spec: Spec): Promise<void> {
    if (spec.clusterIP === "None") return;
    // An update takes addresses only for a former ExternalName, or for a second family. A Service created through its status gets none.
    const { type = "ExternalName", ipFamilies = [], clusterIP } = this.before ?? {};
    const gainsFamily = clusterIP !== "None" && ipFamilies.length === 1 && spec.ipFamilies?.length === 2;
    if (type !== "ExternalName" && !gainsFamily) return;
    const owner: AddressOwner = { namespace: this.service.metadata?.namespace ?? "", name: this.service.metadata?.name ?? "" };
    const held = addressesOf(this.before);
    const addresses: string[] = [];
    for (const [position, family] of (spec.ipFamilies ?? []).entries()) {
      const allocator = this.allocators.addresses.find((allocator) => allocator.family === family) as AddressAllocator;
      const wanted = spec.clusterIPs?.[position];
      // Validation refuses to replace an address: nothing is taken for that.
      const isReplaced = wanted !== undefined && this.before?.type !== "ExternalName" && Boolean(this.before?.clusterIPs?.[position]);
      if (wanted !== undefined && (isReplaced || held.includes(canonicalIP(wanted)))) addresses.push(wanted);
      else addresses.push(await this.#takeAddress(allocator, wanted, { owner, position }));
    }
    spec.clusterIPs = addresses;
    if (addresses[0] !== undefined) spec.clusterIP = addresses[0];
  }

  async #takeAddress(
    allocator: AddressAllocator,
    wanted: string | undefined,
    about: { owner: AddressOwner; position: number },
  ): Promise<string> {
    try {
      const address =
        wanted === undefined || wanted === ""
          ? await allocator.takeAny(about.owner, this.dryRun)
          : (await allocator.take(canonicalIP(wanted), about.owner, this.dryRun), wanted);
      if (!this.dryRun) this.#taken.addresses.push(canonicalIP(address));
      return address;
    } catch (error) {
      // A Service without a name gets this far, and then its IPAddress is refused.
      if (!(error instanceof AllocationError) && !isStatusError(error, "Invalid")) throw error;
      if (error.code === "FULL")
        throw newInternalError(new Error(`failed to allocate a serviceIP for Service "${about.owner.name}": ${error.message}`));
      const why = `failed to allocate IP${wanted ? ` ${wanted}` : ""}: ${error.message}`;
      throw this.#invalid(field.invalid("spec.clusterIPs", this.service.spec?.clusterIPs ?? [""], why));
    }
  }

  async #takePorts(spec: Spec): Promise<void> {
    const usesPorts = spec.type === "NodePort" || (spec.type === "LoadBalancer" && spec.allocateLoadBalancerNodePorts !== false);
    const { ports = [] } = spec;
    const isNew = this.before === undefined;
    const held = new Set(this.before?.ports?.map(({ nodePort }) => nodePort));
    for (const [position, port] of ports.entries()) {
      if (!port.nodePort && !usesPorts) continue;
      // In a new Service, the protocols of one port share a number, and no others do. An update gives each its own, and lets any share.
      const twins = isNew ? ports.filter((other) => other.port === port.port) : [];
      port.nodePort ||= twins.find(({ nodePort }) => nodePort)?.nodePort;
      const earlier = ports.slice(0, position).filter(({ nodePort }) => nodePort === port.nodePort);
      if (!port.nodePort) port.nodePort = await this.#takeAnyPort();
      else if (!isNew && earlier.some(({ protocol }) => protocol === port.protocol))
        throw newPlainError(`duplicate nodePort: {${port.protocol} ${port.nodePort}}`);
      else if (!held.has(port.nodePort) && !earlier.some((other) => !isNew || twins.includes(other)))
        await this.#takePort(port.nodePort, (why) => this.#invalid(field.invalid(`spec.ports[${position}].nodePort`, port.nodePort, why)));
    }
    // Validation refuses to replace the port: nothing is taken for that.
    if (!needsHealthCheck(spec) || needsHealthCheck(this.before)) return;
    const wanted = spec.healthCheckNodePort;
    if (!wanted) spec.healthCheckNodePort = await this.#takeAnyPort("HealthCheck NodePort 0");
    else
      await this.#takePort(wanted, (why) =>
        newInternalError(new Error(`failed to allocate requested HealthCheck NodePort ${wanted}: ${why}`)),
      );
  }

  async #takePort(port: number, refuse: (why: string) => Error): Promise<void> {
    try {
      await this.allocators.ports.take(port, this.dryRun ? this.#taken.ports : undefined);
      this.#taken.ports.push(port);
    } catch (error) {
      throw error instanceof AllocationError ? refuse(error.message) : error;
    }
  }

  async #takeAnyPort(what = "nodePort"): Promise<number> {
    const { ports } = this.#taken;
    try {
      // As upstream, a dry run counts on from its highest port, or from just beyond the default range.
      const port = this.dryRun ? (ports.length === 0 ? 32_768 : Math.max(...ports)) + 1 : await this.allocators.ports.takeAny();
      ports.push(port);
      return port;
    } catch (error) {
      if (!(error instanceof AllocationError)) throw error;
      throw newInternalError(new Error(`failed to allocate a ${what}: ${error.message}`));
    }
  }

  #invalid(error: FieldError): Error {
    return newInvalid(kind, this.service.metadata?.name ?? "", [error]);
  }
}

const needsHealthCheck = (spec: Spec | undefined): boolean => spec?.type === "LoadBalancer" && spec.externalTrafficPolicy === "Local";

export function addressesOf(spec: Spec | undefined): string[] {
  if (spec === undefined || spec.type === "ExternalName") return [];
  const all = spec.clusterIPs ?? (spec.clusterIP ? [spec.clusterIP] : []);
  return all.filter((address) => address !== "" && address !== "None").map(canonicalIP);
}

export function portsOf(spec: Spec | undefined): number[] {
  const ports = (spec?.ports ?? []).flatMap(({ nodePort }) => (nodePort ? [nodePort] : []));
  return [...new Set(spec?.healthCheckNodePort ? [...ports, spec.healthCheckNodePort] : ports)];
}

async function release({ addresses }: ServiceAllocators, address: string): Promise<void> {
  const family = parseIP(address)?.family;
  await addresses.find((allocator) => allocator.family === family)?.release(address);
}
