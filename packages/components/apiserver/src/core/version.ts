import { emulatedRelease, emulatedVersion } from "@lenj/base";

export interface BuildFacts {
  readonly commit: string;
  readonly buildDate: string;
  /** `v20.20.2`: what the program runs on stands where upstream names its compiler. */
  readonly runtimeVersion: string;
  readonly platform: string;
}

/** The response to /version. Unlike upstream's, `gitVersion` follows the emulated release too: Helm and operators read only that. */
export function versionDocument(build: BuildFacts): Readonly<Record<string, string>> {
  const [major = "", minor = ""] = emulatedRelease().split(".");
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
    gitVersion: emulatedVersion(),
    gitCommit: build.commit,
    gitTreeState: "clean",
    buildDate: build.buildDate,
    goVersion: `node${build.runtimeVersion.replace(/^v/, "")}`,
    compiler: "node",
    platform: build.platform,
  };
}
