// The device plugins of this node, and the extended resources that they provide.
//
// P1. When a plugin disconnects, its devices are unhealthy. After five minutes they leave the node's capacity too.
// P2. The names of the resources are on the disk, so that a new kubelet reports none of their devices until the plugins are back.
// Source: pkg/kubelet/cm/devicemanager.
import type { Clock } from "@lenj/base";
import { isExtendedResource } from "../node/core/admit.js";
import type { PluginInfo, PluginKind } from "../plugins/plugin-registry.js";
import type { DeviceEdits } from "./core/edits.js";
import type { RecordStore } from "./prepared-claims.js";

/** The calls that the plugin has not asked for do nothing. */
export interface DevicePlugin {
  /** Calls `onDevices` with whether each device is healthy, and with undefined when the stream ends. */
  watch(onDevices: (devices: ReadonlyMap<string, boolean> | undefined) => void): void;
  prefer(available: readonly string[], mustInclude: readonly string[], size: number, signal: AbortSignal): Promise<readonly string[]>;
  allocate(ids: readonly string[], signal: AbortSignal): Promise<DeviceEdits>;
  preStart(ids: readonly string[], signal: AbortSignal): Promise<void>;
  close(): void;
}

export interface PluginResource {
  /** Undefined while it is disconnected. */
  readonly plugin?: DevicePlugin;
  /** Whether each is healthy, by ID. */
  readonly devices: ReadonlyMap<string, boolean>;
}

export interface DevicePluginsOptions {
  readonly connect: (endpoint: string, signal: AbortSignal) => Promise<DevicePlugin>;
  /** `uid` is the resource's name. */
  readonly store: RecordStore<{ readonly uid: string }>;
  readonly clock: Clock;
  readonly onChange: () => void;
}

const version = "v1beta1";
const graceMs = 5 * 60_000;

export class DevicePlugins implements PluginKind {
  readonly #resources = new Map<string, PluginResource & { readonly lostAtMs?: number }>();

  constructor(readonly options: DevicePluginsOptions) {
    for (const { uid } of options.store.all()) this.#resources.set(uid, { devices: new Map() });
  }

  /** Undefined: no plugin has ever provided it. */
  get(name: string): PluginResource | undefined {
    const resource = this.#resources.get(name);
    const isExpired = this.options.clock.monotonicMs() - (resource?.lostAtMs ?? Number.POSITIVE_INFINITY) > graceMs;
    return isExpired ? { devices: new Map() } : resource;
  }

  /** For the node's status. */
  amounts(): Record<"capacity" | "allocatable", Record<string, string>> {
    const count = (test: (isHealthy: boolean) => boolean): Record<string, string> =>
      Object.fromEntries(
        [...this.#resources.keys()].map((name) => [name, `${[...(this.get(name)?.devices.values() ?? [])].filter(test).length}`]),
      );
    return { capacity: count(() => true), allocatable: count((isHealthy) => isHealthy) };
  }

  async register({ name, endpoint, supportedVersions }: Omit<PluginInfo, "type">, signal: AbortSignal): Promise<void> {
    const { connect, store, clock, onChange } = this.options;
    if (!supportedVersions.includes(version))
      throw new Error(`requested API version "${supportedVersions}" is not supported by kubelet. Supported version is ["${version}"]`);
    if (!isExtendedResource(name)) throw new Error(`the ResourceName "${name}" is invalid`);
    if (!this.#resources.has(name)) await store.write({ uid: name });
    const plugin = await connect(endpoint, signal);
    const before = this.get(name);
    this.#resources.set(name, { plugin, devices: before?.devices ?? new Map() });
    before?.plugin?.close();
    plugin.watch((devices) => {
      const known = this.#resources.get(name);
      if (known?.plugin !== plugin) return;
      const lost = { devices: new Map([...known.devices.keys()].map((id) => [id, false])), lostAtMs: clock.monotonicMs() };
      this.#resources.set(name, devices === undefined ? lost : { plugin, devices });
      if (devices === undefined) plugin.close();
      onChange();
    });
  }

  /** Closing ends the stream. */
  async deregister(name: string): Promise<void> {
    this.#resources.get(name)?.plugin?.close();
  }

  close(): void {
    const all = [...this.#resources.values()];
    this.#resources.clear();
    for (const { plugin } of all) plugin?.close();
  }
}
