// Services on this node: their rules, the flows that the kernel must forget, and their health check ports.
import type { Logger } from "@lenj/base";
import { type Informer, type InformerFactory, type InformerHandler, type KubeObject, resources } from "@lenj/client";
import type { corev1, discoveryv1, networkingv1 } from "@lenj/proto/k8s";
import { observeServiceHealth } from "../core/health-checks.js";
import { familyOf, type IPFamily, rangeOf } from "../core/ip-family.js";
import { inStandardForm } from "../core/ip-ranges.js";
import { nodeInternalIP } from "../core/route-plan.js";
import type { RulePlanOptions } from "../core/rule-plan.js";
import { observeServicePorts, ownerKeyOf, type ProxiedNode, type ServicePort, serviceKeyOf } from "../core/service-map.js";
import { FlowCleaner } from "./flow-cleaner.js";
import { HealthPorts } from "./health-ports.js";
import { kernelFamilies } from "./kernel-families.js";
import { KernelRules, probeNumgen } from "./kernel-rules.js";

const serviceCIDRs = { group: "networking.k8s.io", version: "v1", resource: "servicecidrs" };
const zoneLabel = "topology.kubernetes.io/zone";
const serviceIndex = "service";
/** Has the few Services with a health check port, under its own name. */
const checkedIndex = "checked";

export interface ServiceKeeperOptions {
  readonly informers: InformerFactory;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly clusterCIDR: string;
  readonly servesAllAddresses: boolean;
  readonly onChange: () => void;
  readonly isHealthy: () => boolean;
  readonly onHealthPortFailure: HealthPorts["onFailure"];
}

/** What is kept for a family of addresses, while the node and the options are those of `madeFor`. */
interface Kept {
  readonly madeFor: string;
  readonly rules: KernelRules;
  readonly flows: FlowCleaner;
  /** Services to look at again: of thousands one changes. */
  readonly changed: Set<string>;
}

export class ServiceKeeper {
  /** A family that the node does not have gets no rules. */
  readonly #kept = new Map<IPFamily, Kept>();
  readonly #healthPorts: HealthPorts;
  readonly #services: Informer<corev1.Service>;
  readonly #slices: Informer<discoveryv1.EndpointSlice>;
  readonly #ranges: Informer<networkingv1.ServiceCIDR>;
  readonly #hasNumgen = probeNumgen();

  constructor(readonly options: ServiceKeeperOptions) {
    const { informers, logger } = options;
    this.#healthPorts = new HealthPorts(options.isHealthy, logger, options.onHealthPortFailure);
    this.#services = informers.informer<corev1.Service>(resources.services);
    this.#slices = informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
    this.#slices.addIndex(serviceIndex, (slice) => [ownerKeyOf(slice)]);
    this.#services.addIndex(checkedIndex, ({ spec }) => ((spec?.healthCheckNodePort ?? 0) === 0 ? [] : [checkedIndex]));
    this.#services.addHandler(this.#noteChanges(serviceKeyOf));
    this.#slices.addHandler(this.#noteChanges(ownerKeyOf));
    this.#ranges = informers.informer<networkingv1.ServiceCIDR>(serviceCIDRs);
    this.#ranges.addHandler({ onAdd: options.onChange, onUpdate: options.onChange, onDelete: options.onChange });
  }

  get families(): IPFamily[] {
    return [...this.#kept.keys()];
  }

  /** Brings the kernel to the services as they are. Rejects when it refused. */
  async sync(nodes: readonly corev1.Node[]): Promise<{ services: number; rulesChanged: boolean; flowsForgotten: number }> {
    const { nodeName, clusterCIDR, servesAllAddresses } = this.options;
    const hasNumgen = await this.#hasNumgen;
    const own = nodes.find((node) => node.metadata?.name === nodeName);
    const ranges = this.#ranges.lister.list().flatMap(({ spec }) => (spec?.cidrs ?? []).map(inStandardForm));
    const result = { services: 0, rulesChanged: false, flowsForgotten: 0 };
    for (const family of kernelFamilies) {
      const nodeIP = own && nodeInternalIP(own, family);
      const serviceRanges = ranges.filter((range) => familyOf(range) === family).sort();
      const options = {
        clusterCIDR: rangeOf(clusterCIDR, family),
        serviceRanges,
        nodeIPs: nodeIP === undefined ? [] : [nodeIP],
        servesAllAddresses,
        family,
        hasNumgen,
      };
      if (family === "IPv6" && options.clusterCIDR === "" && nodeIP === undefined) continue;
      const node = { name: nodeName, zone: own?.metadata?.labels?.[zoneLabel] ?? "" };
      const kept = this.#keptFor(family, node, options);
      const changes = this.#takeChanges(kept, node, family);
      try {
        if (await kept.rules.syncRules(changes)) result.rulesChanged = true;
      } catch (error) {
        // Their flows are still to be looked at.
        for (const key of changes.keys()) kept.changed.add(key);
        throw error;
      }
      result.flowsForgotten += await kept.flows.clean(changes, servesAllAddresses ? undefined : options.nodeIPs);
      result.services = Math.max(result.services, changes.size);
    }
    const checked = this.#services.lister.byIndex(checkedIndex, checkedIndex);
    const slices = checked.flatMap((service) => this.#slices.lister.byIndex(serviceIndex, serviceKeyOf(service)));
    await this.#healthPorts.sync(observeServiceHealth(checked, slices, nodeName));
    return result;
  }

  canaries(): string[] {
    return [...this.#kept.values()].flatMap(({ rules }) => rules.canary() ?? []);
  }

  /** The next sync replaces the tables. */
  forget(): void {
    for (const { rules } of this.#kept.values()) rules.forget();
  }

  #noteChanges<T extends KubeObject>(serviceOf: (object: T) => string): InformerHandler<T> {
    const note = (...objects: T[]): void => {
      for (const { changed } of this.#kept.values()) for (const object of objects) changed.add(serviceOf(object));
      this.options.onChange();
    };
    return { onAdd: (object) => note(object), onUpdate: note, onDelete: note };
  }

  #keptFor(family: IPFamily, node: ProxiedNode, options: RulePlanOptions): Kept {
    const madeFor = JSON.stringify([node, options]);
    const before = this.#kept.get(family);
    if (before?.madeFor === madeFor) return before;
    before?.rules.close();
    const { logger } = this.options;
    const fresh: Kept = {
      madeFor,
      rules: new KernelRules(logger, options),
      flows: before?.flows ?? new FlowCleaner(logger, family),
      changed: new Set([...(before?.changed ?? []), ...this.#services.lister.list().map(serviceKeyOf)]),
    };
    this.#kept.set(family, fresh);
    return fresh;
  }

  #takeChanges({ changed }: Kept, node: ProxiedNode, family: IPFamily): Map<string, readonly ServicePort[]> {
    const taken = new Map<string, readonly ServicePort[]>();
    for (const key of changed) {
      const service = this.#services.lister.getByKey(key);
      const ports =
        service === undefined ? [] : observeServicePorts([service], this.#slices.lister.byIndex(serviceIndex, key), node, family);
      taken.set(key, ports);
    }
    changed.clear();
    return taken;
  }

  /** The rules stay: services keep working while the proxy is away. */
  async close(): Promise<void> {
    for (const { rules } of this.#kept.values()) rules.close();
    await this.#healthPorts.close();
  }
}
