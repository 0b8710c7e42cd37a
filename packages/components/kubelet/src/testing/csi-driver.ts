// A small storage driver for tests: volumes are directories, staged and published by bind mounts. Runs as a program of its own.
//
// Arguments: a directory for sockets, volumes and the list of calls; the kubelet's plugins_registry; JSON of DriverOptions.

import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "@lenj/base";
import { csi, registration } from "@lenj/proto/plugins";
import { type PluginMethods, PluginServer } from "./plugin-server.js";

export interface DriverOptions {
  readonly name: string;
  readonly abilities: readonly (keyof typeof csi.NodeServiceCapability_RPC_Type)[];
  readonly topology?: Readonly<Record<string, string>>;
  /** Shown to pods that want a block device. */
  readonly device?: string;
}

const [directory = "", registry = "", settings = "{}"] = process.argv.slice(2);
const options = JSON.parse(settings) as DriverOptions;
const volumeOf = (id: string): string => join(directory, "volumes", id);
/** A test changes a setting by writing its file. */
const setting = (name: string): string | undefined => attempt(() => readFileSync(join(directory, name), "utf8"));

const methods: PluginMethods = {
  getPluginInfo: () => ({ name: options.name, vendorVersion: "1", manifest: {} }),
  probe: () => ({ ready: true }),
  nodeGetInfo: () => ({
    nodeId: "here",
    maxVolumesPerNode: BigInt(setting("limit") ?? 7),
    accessibleTopology: { segments: options.topology ?? {} },
  }),
  nodeGetCapabilities: () => ({
    capabilities: options.abilities.map((type) => ({
      type: { $case: "rpc", value: { type: csi.NodeServiceCapability_RPC_Type[type] } },
    })),
  }),
  nodeStageVolume({ volumeId, stagingTargetPath, volumeCapability }: csi.NodeStageVolumeRequest) {
    mkdirSync(volumeOf(volumeId), { recursive: true });
    if (volumeCapability?.accessType?.$case === "mount") bind(volumeOf(volumeId), stagingTargetPath);
    return {};
  },
  nodeUnstageVolume: ({ stagingTargetPath }: csi.NodeUnstageVolumeRequest) => release(stagingTargetPath),
  nodePublishVolume({ volumeId, stagingTargetPath, targetPath, volumeCapability }: csi.NodePublishVolumeRequest) {
    if (volumeCapability?.accessType?.$case === "block") {
      writeFileSync(targetPath, "");
      bind(options.device ?? "", targetPath);
      return {};
    }
    mkdirSync(volumeOf(volumeId), { recursive: true });
    mkdirSync(targetPath, { recursive: true });
    bind(stagingTargetPath === "" ? volumeOf(volumeId) : stagingTargetPath, targetPath);
    return {};
  },
  nodeUnpublishVolume({ targetPath }: csi.NodeUnpublishVolumeRequest) {
    release(targetPath);
    rmSync(targetPath, { recursive: true, force: true });
    return {};
  },
  nodeExpandVolume({ capacityRange }: csi.NodeExpandVolumeRequest) {
    const capacityBytes = capacityRange?.requiredBytes ?? 0n;
    if (capacityBytes > 8n * 2n ** 30n) throw new Error("too large");
    return { capacityBytes };
  },
  nodeGetVolumeStats: () => ({ usage: [{ available: 75n, total: 100n, used: 25n, unit: csi.VolumeUsage_Unit.BYTES }] }),
};

/** Asked twice, as every driver may be, it does it once. */
function bind(source: string, target: string): void {
  if (readFileSync("/proc/self/mountinfo", "utf8").includes(` ${target} `)) return;
  execFileSync("mount", ["--bind", source, target]);
}

function release(target: string): object {
  attempt(() => execFileSync("umount", [target], { stdio: "ignore" })); // It was not mounted any more.
  return {};
}

const driver = new PluginServer(directory, {
  ...methods,
  getInfo: () => ({ type: "CSIPlugin", name: options.name, endpoint: join(directory, "csi.sock"), supportedVersions: ["1.0.0"] }),
  notifyRegistrationStatus: () => ({}),
});
const nodeMethods = Object.keys(methods).filter((name) => name.startsWith("node"));
await driver.listen(join(directory, "csi.sock"), [
  [csi.IdentityService, ["getPluginInfo", "probe"]],
  [csi.NodeService, nodeMethods],
]);
await driver.listen(join(registry, `${options.name}-reg.sock`), [
  [registration.RegistrationService, ["getInfo", "notifyRegistrationStatus"]],
]);
