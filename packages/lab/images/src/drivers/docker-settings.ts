// How the host's docker reaches a registry: its certificates, whether it may be insecure, and the mirrors of Docker Hub.
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import type { RegistrySettings } from "@lenj/runtime/registry";

const homeOf = (environment: NodeJS.ProcessEnv): string => environment["HOME"] ?? homedir();

export const dockerDirectory = (environment: NodeJS.ProcessEnv): string => environment["DOCKER_CONFIG"] || `${homeOf(environment)}/.docker`;

/** Those of Docker Desktop, a rootless daemon, the system's daemon and its snap. */
const daemonDirectories = (environment: NodeJS.ProcessEnv): string[] => [
  dockerDirectory(environment),
  `${homeOf(environment)}/.docker`,
  `${environment["XDG_CONFIG_HOME"] || `${homeOf(environment)}/.config`}/docker`,
  "/etc/docker",
  "/var/snap/docker/current/config",
];

const split = (list = ""): string[] => list.split(/[\s,]+/).filter((entry) => entry !== "");

/** `server` is "host[:port]". */
export function settingsFor(server: string, environment: NodeJS.ProcessEnv = process.env): RegistrySettings {
  const directories = daemonDirectories(environment);
  return {
    certificatesDirectory: directories.map((directory) => `${directory}/certs.d`).find((path) => existsSync(`${path}/${server}`)),
    insecureRegistries: [...split(environment["LENJ_INSECURE_REGISTRIES"]), ...readDaemonLists("insecure-registries", environment)],
  };
}

/** Base URLs, in the order in which they are tried. Throws Error for an entry that is no HTTP URL, as docker does at its start. */
export function dockerHubMirrors(environment: NodeJS.ProcessEnv = process.env): string[] {
  const named = environment["LENJ_REGISTRY_MIRRORS"];
  const mirrors = named === "none" ? [] : named ? split(named) : readDaemonLists("registry-mirrors", environment);
  const wrong = mirrors.find((mirror) => !/^https?:\/\/[^/@?#]+(\/[^?#]*)?$/.test(mirror) || !URL.canParse(mirror));
  if (wrong !== undefined) {
    const source = named ? "LENJ_REGISTRY_MIRRORS" : "registry-mirrors of Docker's daemon.json";
    throw new Error(`The mirror ${JSON.stringify(wrong.replace(/\/\/.*@/, "//"))} in ${source} must be an http(s) URL without credentials`);
  }
  return [...new Set(mirrors.map((mirror) => mirror.replace(/(\/v2)?\/*$/, "")))];
}

const reported = new Set<string>();

function readDaemonLists(key: string, environment: NodeJS.ProcessEnv): string[] {
  return daemonDirectories(environment).flatMap((directory) => {
    try {
      const { [key]: list = [] } = JSON.parse(readFileSync(`${directory}/daemon.json`, "utf8").trim() || "{}") as Record<
        string,
        unknown[] | null
      >;
      if (!Array.isArray(list) && list !== null) throw new SyntaxError(`${key} must be a list`);
      return (list ?? []).filter((entry) => typeof entry === "string");
    } catch (error) {
      // A file that is missing, or readable only by root, needs no mention.
      if (error instanceof SyntaxError && !reported.has(directory))
        process.stderr.write(`Warning: ignoring ${directory}/daemon.json: ${error.message}\n`);
      if (error instanceof SyntaxError) reported.add(directory);
      return [];
    }
  });
}
