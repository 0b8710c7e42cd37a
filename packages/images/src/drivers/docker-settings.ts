// How the host's docker reaches a registry: its certificates, and whether it may be insecure.
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import type { RegistrySettings } from "@lenj/runtime/registry";

export const dockerDirectory = (environment: NodeJS.ProcessEnv): string =>
  environment["DOCKER_CONFIG"] || `${environment["HOME"] ?? homedir()}/.docker`;

/** `server` is "host[:port]". The user's docker directory, which Docker Desktop uses, comes before the system's. */
export function settingsFor(server: string, environment: NodeJS.ProcessEnv = process.env): RegistrySettings {
  const directories = [dockerDirectory(environment), "/etc/docker"];
  const named = (environment["LENJ_INSECURE_REGISTRIES"] ?? "").split(/[\s,]+/).filter((entry) => entry !== "");
  return {
    certificatesDirectory: directories.map((directory) => `${directory}/certs.d`).find((path) => existsSync(`${path}/${server}`)),
    insecureRegistries: [...named, ...directories.flatMap((directory) => readInsecureRegistries(`${directory}/daemon.json`))],
  };
}

function readInsecureRegistries(file: string): string[] {
  try {
    const { "insecure-registries": list = [] } = JSON.parse(readFileSync(file, "utf8")) as { "insecure-registries"?: unknown[] };
    return list.filter((entry) => typeof entry === "string");
  } catch {
    // Missing, or readable only by root. A file that docker cannot parse allows nothing either.
    return [];
  }
}
