// What devices add to a container's configuration. Pure. Source: pkg/kubelet/cm/devicemanager/pod_devices.go.

export interface DeviceEdits {
  readonly envs: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly mounts: readonly { readonly containerPath: string; readonly hostPath: string; readonly readonly: boolean }[];
  readonly devices: readonly { readonly containerPath: string; readonly hostPath: string; readonly permissions: string }[];
  readonly cdiDevices: readonly { readonly name: string }[];
}

const firstOfEach = <T>(items: readonly T[], keyOf: (item: T) => string): T[] =>
  items.filter((item, at) => items.findIndex((other) => keyOf(other) === keyOf(item)) === at);

/** Where two conflict, the earlier one counts. */
export function mergeEdits(all: readonly Partial<DeviceEdits>[]): DeviceEdits {
  const merged = (key: "envs" | "annotations"): Record<string, string> =>
    Object.fromEntries(all.flatMap((edits) => Object.entries(edits[key] ?? {})).reverse());
  const mounts = all.flatMap((edits) => edits.mounts ?? []);
  const devices = all.flatMap((edits) => edits.devices ?? []);
  const cdiDevices = all.flatMap((edits) => edits.cdiDevices ?? []);
  return {
    envs: merged("envs"),
    annotations: merged("annotations"),
    mounts: firstOfEach(mounts, ({ containerPath }) => containerPath),
    devices: firstOfEach(devices, ({ containerPath }) => containerPath),
    cdiDevices: firstOfEach(cdiDevices, ({ name }) => name),
  };
}
