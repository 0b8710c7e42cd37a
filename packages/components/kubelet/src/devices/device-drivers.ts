// The device drivers that run on this node.

import type { PluginInfo, PluginKind } from "../plugins/plugin-registry.js";
import type { PreparedDevice } from "./core/claims.js";

export interface ClaimIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Both reject with the driver's own words when it could not. */
export interface DeviceDriver {
  prepare(claim: ClaimIdentity, signal: AbortSignal): Promise<readonly PreparedDevice[]>;
  unprepare(claim: ClaimIdentity, signal: AbortSignal): Promise<void>;
  close(): void;
}

const service = "v1.DRAPlugin";

export class DeviceDrivers implements PluginKind {
  readonly #drivers = new Map<string, DeviceDriver>();

  constructor(
    readonly connect: (endpoint: string) => DeviceDriver,
    readonly slices?: { onRegistered(driver: string): void; onGone(driver: string): void },
  ) {}

  /** Throws in upstream's words when no such driver is registered. */
  get(name: string): DeviceDriver {
    const driver = this.#drivers.get(name);
    if (driver === undefined) throw new Error(`DRA driver ${name} is not registered`);
    return driver;
  }

  register({ name, endpoint, supportedVersions }: PluginInfo): Promise<void> {
    if (!supportedVersions.includes(service))
      return Promise.reject(
        new Error(
          `plugin validation failed with err: invalid supported gRPC versions of DRA driver plugin ${name} at endpoint ${endpoint}: none of services supported by the plugin (${JSON.stringify(supportedVersions)}) are supported by the kubelet (["${service}"])`,
        ),
      );
    this.#drivers.get(name)?.close();
    this.#drivers.set(name, this.connect(endpoint));
    this.slices?.onRegistered(name);
    return Promise.resolve();
  }

  deregister(name: string): Promise<void> {
    this.#drivers.get(name)?.close();
    this.#drivers.delete(name);
    this.slices?.onGone(name);
    return Promise.resolve();
  }

  close(): void {
    for (const driver of this.#drivers.values()) driver.close();
    this.#drivers.clear();
  }
}
