import { kubernetesRelease, kubernetesVersion } from "@lenj/base";

const [major = "", minor = ""] = kubernetesRelease.split(".");

/** What /version answers. Clients derive the skew warning from major and minor. */
const release = {
  major,
  minor,
  emulationMajor: major,
  emulationMinor: minor,
  minCompatibilityMajor: major,
  minCompatibilityMinor: String(Number(minor) - 1),
  gitVersion: kubernetesVersion,
};

export interface BuildFacts {
  readonly commit: string;
  readonly buildDate: string;
  /** `v20.20.2`: what the program runs on stands where upstream names its compiler. */
  readonly runtimeVersion: string;
  readonly platform: string;
}

export function versionDocument(build: BuildFacts): Readonly<Record<string, string>> {
  return {
    ...release,
    gitCommit: build.commit,
    gitTreeState: "clean",
    buildDate: build.buildDate,
    goVersion: `node${build.runtimeVersion.replace(/^v/, "")}`,
    compiler: "node",
    platform: build.platform,
  };
}
