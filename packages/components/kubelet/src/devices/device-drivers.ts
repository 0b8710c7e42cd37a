// The DRA drivers that run on this node, and the health that they report.
//
// V1. During a rolling update a driver has several endpoints. The newest one that is connected gets the calls.
// V2. A driver is gone while none of its endpoints is connected, even if its registration socket remains.
// Source: pkg/kubelet/cm/dra/plugin.
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { PluginInfo, PluginKind } from "../plugins/plugin-registry.js";
import type { PreparedDevice } from "./core/claims.js";

export interface ClaimIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface HealthReport {
  /** As in PreparedDevice. */
  readonly id: string;
  readonly health: NonNullable<corev1.ResourceHealth["health"]>;
  readonly message: string;
  readonly validMs: number;
}

export interface DriverEvents {
  onConnection(): void;
  /** Undefined: the stream of reports has ended. */
  onHealth(reports: readonly HealthReport[] | undefined): void;
}

/** Both calls reject with the driver's own message unless it succeeded for every claim. */
export interface DeviceDriver {
  readonly isConnected: boolean;
  /** Resolves with the devices of each claim, in order. */
  prepare(claims: readonly ClaimIdentity[], signal: AbortSignal): Promise<readonly (readonly PreparedDevice[])[]>;
  unprepare(claims: readonly ClaimIdentity[], signal: AbortSignal): Promise<void>;
  close(): void;
}

export interface DeviceDriversOptions {
  readonly connect: (plugin: PluginInfo, version: string, events: DriverEvents) => DeviceDriver;
  readonly slices: { onRegistered(driver: string): void; onGone(driver: string): void };
  readonly clock: Clock;
  readonly onHealth: () => void;
}

const services: readonly string[] = ["v1.DRAPlugin", "v1beta1.DRAPlugin"];
const messageLengthMax = 1024;
const quoted = (names: readonly string[]): string => `[${names.map((name) => `"${name}"`).join(" ")}]`;

export class DeviceDrivers implements PluginKind {
  /** In the order of registration. */
  #endpoints: { readonly plugin: PluginInfo; readonly driver: DeviceDriver }[] = [];
  readonly #health = new Map<string, HealthReport & { readonly atMs: number }>();

  constructor(readonly options: DeviceDriversOptions) {}

  /** Throws in upstream's words when no such driver is registered. */
  get(name: string): DeviceDriver {
    const own = this.#of(name);
    const driver = own.findLast(({ isConnected }) => isConnected) ?? own.at(-1);
    if (driver === undefined) throw new Error(`DRA driver ${name} is not registered`);
    return driver;
  }

  healthOf(id: string): Pick<corev1.ResourceHealth, "health" | "message"> {
    const report = this.#health.get(id);
    if (report === undefined || this.options.clock.monotonicMs() - report.atMs > report.validMs) return { health: "Unknown" };
    const { health, message } = report;
    if (message === "") return { health };
    return { health, message: message.length > messageLengthMax ? `${message.slice(0, messageLengthMax - 3)}...` : message };
  }

  async register(plugin: PluginInfo): Promise<void> {
    const { name, endpoint, supportedVersions } = plugin;
    const service = supportedVersions.find((offered) => services.includes(offered));
    if (service === undefined)
      throw new Error(
        `plugin validation failed with err: invalid supported gRPC versions of DRA driver plugin ${name} at endpoint ${endpoint}: none of services supported by the plugin (${quoted(supportedVersions)}) are supported by the kubelet (${quoted(services)})`,
      );
    this.onEndpointGone(plugin);
    const driver = this.options.connect(plugin, service.split(".")[0] ?? "", {
      onConnection: () => this.#onConnection(name),
      onHealth: (reports) => this.#onHealth(name, reports),
    });
    this.#endpoints.push({ plugin, driver });
    this.#onConnection(name);
  }

  onEndpointGone({ name, endpoint }: PluginInfo): void {
    const gone = this.#endpoints.find(({ plugin }) => plugin.name === name && plugin.endpoint === endpoint);
    if (gone === undefined) return;
    this.#endpoints = this.#endpoints.filter((other) => other !== gone);
    gone.driver.close();
    this.#onConnection(name);
    if (this.#of(name).length === 0) this.#onHealth(name, undefined);
  }

  close(): void {
    for (const { driver } of this.#endpoints.splice(0)) driver.close();
  }

  #of(name: string): DeviceDriver[] {
    return this.#endpoints.filter(({ plugin }) => plugin.name === name).map(({ driver }) => driver);
  }

  #onConnection(name: string): void {
    if (this.#of(name).some(({ isConnected }) => isConnected)) this.options.slices.onRegistered(name);
    else this.options.slices.onGone(name);
  }

  #onHealth(name: string, reports: readonly HealthReport[] | undefined): void {
    const ids = reports?.map(({ id }) => id) ?? [...this.#health.keys()].filter((id) => id.startsWith(`${name}/`));
    const shown = (): string => JSON.stringify(ids.map((id) => this.healthOf(id)));
    const before = shown();
    if (reports === undefined) for (const id of ids) this.#health.delete(id);
    for (const report of reports ?? []) this.#health.set(report.id, { ...report, atMs: this.options.clock.monotonicMs() });
    if (shown() !== before) this.options.onHealth();
  }
}
