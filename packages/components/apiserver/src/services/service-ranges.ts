// The ranges that cluster IPs are taken from: those of the ServiceCIDRs that are ready, which may come and go while the server runs.
//
// Owns:  the ServiceCIDR named kubernetes, with the ranges that the server was started with.
// Not:   the other ServiceCIDRs, and when a range may go: that is the controller-manager's.
// SR1. Nothing is given out of a range that is on its way out.
// Source: pkg/registry/core/service/ipallocator/cidrallocator.go, pkg/controlplane/controller/defaultservicecidr.
import { formatTime, hasReason, isStatusError } from "@lenj/apimachinery";
import { type Clock, ignoring, type Logger, pause } from "@lenj/base";
import type { networkingv1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";
import { formatIP, type IPFamily, type IPRange, parseIPRange, usableAddresses } from "../core/ip-range.js";
import type { DirectWriter } from "../handlers/direct-writer.js";

const serviceCIDRs = { group: "networking.k8s.io", resource: "servicecidrs" } as const;
const defaultName = "kubernetes";
const intervalMs = 10_000;

/** Of the Service `kubernetes`. */
export function kubernetesAddress(configured: readonly IPRange[]): string {
  const primary = configured[0] as IPRange;
  return formatIP(usableAddresses(primary).first, primary.family);
}

export class ServiceRanges {
  constructor(
    readonly configured: readonly IPRange[],
    readonly reader: ObjectReader,
  ) {}

  /** SR1. Those that the server was started with come first. One without a condition counts as ready. */
  of(family: IPFamily): readonly IPRange[] {
    const known = this.reader.list<networkingv1.ServiceCIDR>(serviceCIDRs);
    const isDefault = ({ metadata }: networkingv1.ServiceCIDR): boolean => metadata?.name === defaultName;
    const ready = known
      .filter((one) => one.metadata?.deletionTimestamp === undefined && (readinessOf(one) ?? "True") === "True")
      .flatMap(({ spec }) => (spec?.cidrs ?? []).map(parseIPRange));
    // Nobody has written it yet.
    const all = known.some(isDefault) ? ready : [...this.configured, ...ready];
    const rankOf = (range: IPRange): number => (this.configured.some(({ text }) => text === range.text) ? 0 : 1);
    return all.filter((range) => range.family === family).sort((a, b) => rankOf(a) - rankOf(b));
  }
}

const readinessOf = ({ status }: networkingv1.ServiceCIDR): string | undefined =>
  status?.conditions?.find(({ type }) => type === "Ready")?.status;

export interface DefaultServiceCIDRPorts {
  readonly reader: ObjectReader;
  readonly writer: DirectWriter;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Makes the ServiceCIDR named kubernetes, again where it has gone, and says that it is ready. */
export class DefaultServiceCIDR {
  constructor(
    readonly ranges: readonly IPRange[],
    readonly ports: DefaultServiceCIDRPorts,
  ) {}

  /** Looks again and again; the first time is the server's start, which waits for it. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.ports;
    for (;;) {
      await pause(clock, intervalMs, signal);
      if (signal.aborted) return;
      await this.ensure(signal).catch((error: unknown) => {
        if (!signal.aborted && !isStatusError(error, "Conflict")) logger.warn("Cannot reconcile the default ServiceCIDR", { error });
      });
    }
  }

  async ensure(signal: AbortSignal): Promise<void> {
    const { reader, writer, clock } = this.ports;
    const cidrs = this.ranges.map(({ text }) => text);
    const known = reader.get<networkingv1.ServiceCIDR>(serviceCIDRs, undefined, defaultName);
    const object = known ?? (await this.#create(cidrs, signal));
    if (object === undefined || object.metadata?.deletionTimestamp !== undefined) return;
    const own = object.spec?.cidrs ?? [];
    if (own.length === 1 && cidrs.length === 2 && own[0] === cidrs[0]) {
      // A second family was added to the flags.
      await writer.update(serviceCIDRs, undefined, { ...object, spec: { cidrs } }, signal);
      return;
    }
    if ((readinessOf(object) ?? "Unknown") !== "Unknown" || own.join() !== cidrs.join()) return;
    const lastTransitionTime = formatTime(clock.wallMs());
    const message = "Kubernetes default Service CIDR is ready";
    const ready = { type: "Ready", status: "True", reason: "", message, lastTransitionTime };
    await writer.update(serviceCIDRs, undefined, { ...object, status: { conditions: [ready] } }, signal, "status");
  }

  /** Undefined: another api-server was quicker. */
  async #create(cidrs: readonly string[], signal: AbortSignal): Promise<networkingv1.ServiceCIDR | undefined> {
    const object = {
      apiVersion: "networking.k8s.io/v1",
      kind: "ServiceCIDR",
      metadata: { name: defaultName },
      spec: { cidrs: [...cidrs] },
    };
    return await this.ports.writer
      .create<networkingv1.ServiceCIDR>(serviceCIDRs, undefined, object, signal)
      .catch(ignoring(hasReason("AlreadyExists")));
  }
}
