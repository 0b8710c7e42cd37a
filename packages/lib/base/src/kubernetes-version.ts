/** The release that Lenj implements, and presents by default. */
export const kubernetesRelease = "1.36";
export const kubernetesVersion = `v${kubernetesRelease}.0`;

/** The releases that Lenj can emulate, oldest first. They compare as strings. */
export const kubernetesReleases: readonly string[] = ["1.33", "1.34", "1.35", "1.36", "1.37"];

let emulated: string = kubernetesRelease;

/** The release that this process presents. `--emulated-version` sets it before a component starts. */
export const emulatedRelease = (): string => emulated;
export const emulatedVersion = (): string => `v${emulated}.0`;

export function setEmulatedRelease(release: string): void {
  emulated = release;
}

/** `User-Agent` of a component: clients and audit logs know it by this. */
export const componentAgent = (component: string): string => `${component}/${emulatedVersion()}`;
