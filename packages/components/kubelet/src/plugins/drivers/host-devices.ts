// DRA drivers and device plugins on a real host.
import type { TaskGroup } from "@lenj/base";
import { DeviceDrivers } from "../../devices/device-drivers.js";
import { DevicePlugins } from "../../devices/device-plugins.js";
import { DeviceSlices } from "../../devices/device-slices.js";
import { PluginAllocations } from "../../devices/plugin-allocations.js";
import { PodDevices } from "../../devices/pod-devices.js";
import { PreparedClaims } from "../../devices/prepared-claims.js";
import type { PluginKind } from "../plugin-registry.js";
import { connectDriver } from "./device-client.js";
import { connectPlugin, serveRegistration } from "./device-plugin-client.js";
import { openRecordStore } from "./record-store.js";

export interface HostDevices {
  readonly port: PodDevices;
  readonly kinds: Readonly<Record<string, PluginKind>>;
  start(tasks: TaskGroup): void;
  close(): void;
}

export function openHostDevices(root: string, options: DeviceSlices["options"], isStopping: (pod: string) => boolean): HostDevices {
  const { client, clock, logger } = options;
  const onChange = (): void => port.onChange();
  const slices = new DeviceSlices(options);
  const drivers = new DeviceDrivers({ connect: (...given) => connectDriver(...given, clock), slices, clock, onHealth: onChange });
  const plugins = new DevicePlugins({ connect: connectPlugin, store: openRecordStore(`${root}/device-resources`), clock, onChange });
  const port: PodDevices = new PodDevices({
    drivers,
    plugins,
    claims: new PreparedClaims({ client, drivers, store: openRecordStore(`${root}/claims`) }),
    allocations: new PluginAllocations({ plugins, isStopping, store: openRecordStore(`${root}/device-allocations`) }),
  });
  return {
    port,
    kinds: { DRAPlugin: drivers, DevicePlugin: plugins },
    start(tasks) {
      slices.start(tasks);
      tasks.run("device plugins", (signal) =>
        serveRegistration(`${root}/device-plugins`, plugins, signal).catch((error: unknown) =>
          logger.warn("Device plugins cannot register at kubelet.sock", { error }),
        ),
      );
    },
    close() {
      drivers.close();
      plugins.close();
    },
  };
}
