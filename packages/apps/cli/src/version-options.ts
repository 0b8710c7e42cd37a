// Which Kubernetes releases a lab can emulate, and how it may move between them. Pure.
import { kubernetesRelease, kubernetesReleases as releases } from "@lenj/base";
import { InvalidArgumentError } from "commander";

export const versionRange = `${releases[0]} to ${releases.at(-1)}`;

/** "1.34" for "1.34", "v1.34.3" and "1.34.0-rc.1". Undefined for any release that Lenj does not emulate. */
export const releaseOf = (version: string): string | undefined =>
  releases.find((release) => release === /^v?(\d+\.\d+)(\.\d+([-+].*)?)?$/.exec(version)?.[1]);

export function parseKubernetesVersion(text: string): string {
  const release = releaseOf(text);
  if (release === undefined) throw new InvalidArgumentError(`Must be from ${versionRange}.`);
  return release;
}

/** Throws Error unless Kubernetes supports that upgrade. Undefined is the default release. */
export function checkVersionChange(from = kubernetesRelease, to = kubernetesRelease): void {
  const next = releases[releases.indexOf(from) + 1];
  if (to === from || to === next) return;
  const advice =
    releases.indexOf(to) > releases.indexOf(from)
      ? `Upgrade one minor version at a time, beginning with --kubernetes-version ${next}.`
      : "An older version would drop fields of its objects. To start over, run `lenj down --purge`.";
  throw new Error(`Cannot change this lab from Kubernetes ${from} to ${to}. ${advice}`);
}
