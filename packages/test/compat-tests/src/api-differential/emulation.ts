// The release and feature gates under which both servers run.
import { execFileSync } from "node:child_process";
import { kubernetesReleases } from "@lenj/base";
import type { Emulation } from "@lenj/component-base/emulation";

/** The gates of the release, and the one for the only beta API that Lenj has. */
export function comparedEmulation(release: string, gates: Emulation["gates"] = {}): Emulation {
  return { release, gates: { ...(release >= "1.35" && { StorageVersionMigrator: true }), ...gates } };
}

export function observeRelease(binary: string): string {
  const version = execFileSync(binary, ["--version"], { encoding: "utf8" }).trim();
  const release = /v(\d+\.\d+)\./.exec(version)?.[1] ?? "";
  if (kubernetesReleases.includes(release)) return release;
  throw new Error(`Cannot compare with ${binary}: it is ${version}, and Lenj emulates ${kubernetesReleases.join(", ")}.`);
}

/** The flags that kube-apiserver and Lenj's API server both get. */
export function emulationArgs({ release, gates }: Emulation): string[] {
  return [
    `--emulated-version=${release}`,
    ...Object.entries(gates).map(([name, value]) => `--feature-gates=${name}=${value}`),
    ...(gates["StorageVersionMigrator"] ? ["--runtime-config=storagemigration.k8s.io/v1beta1=true"] : []),
  ];
}
