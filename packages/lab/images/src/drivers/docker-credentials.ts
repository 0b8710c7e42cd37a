// Logins that `docker login` keeps: in its file, or with the helper that the file names.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import type { RegistryCredentials } from "@lenj/runtime/registry";
import { dockerDirectory } from "./docker-settings.js";

interface DockerConfig {
  readonly auths?: Readonly<
    Record<string, { auth?: string; username?: string; password?: string; identitytoken?: string; registrytoken?: string }>
  >;
  readonly credHelpers?: Readonly<Record<string, string>>;
  readonly credsStore?: string;
}

const helperMsMax = 30_000;
/** What docker calls the login of its own registry. */
const dockerHub = "https://index.docker.io/v1/";

/** The login for a registry ("docker.io", "quay.io", "127.0.0.1:5000"); undefined where there is none. Throws Error when the file cannot be read. */
export function loginFor(registry: string, environment: NodeJS.ProcessEnv = process.env): RegistryCredentials | undefined {
  const file = `${dockerDirectory(environment)}/config.json`;
  if (!existsSync(file)) return undefined;
  let config: DockerConfig;
  try {
    config = JSON.parse(readFileSync(file, "utf8")) as DockerConfig;
  } catch (error) {
    throw new Error(`Cannot read ${file}: ${(error as Error).message}`, { cause: error });
  }
  const key = registry === "docker.io" ? dockerHub : registry;
  const helper = config.credHelpers?.[key] ?? config.credHelpers?.[registry] ?? config.credsStore;
  if (helper !== undefined && helper !== "") return askHelper(helper, key, environment);
  const found = Object.entries(config.auths ?? {}).find(([name]) => name === key || hostOf(name) === registry)?.[1];
  if (found === undefined) return undefined;
  const [username = "", ...password] = Buffer.from(found.auth ?? "", "base64")
    .toString("utf8")
    .split(":");
  return {
    username: found.username ?? username,
    password: found.password ?? password.join(":"),
    identityToken: found.identitytoken ?? "",
    registryToken: found.registrytoken ?? "",
  };
}

/** "https://quay.io/v1/" → "quay.io" */
const hostOf = (name: string): string => name.replace(/^https?:\/\//, "").replace(/\/.*$/, "");

/** Source: docker-credential-helpers. A helper that knows nothing ends with an error, which is no login. */
function askHelper(helper: string, key: string, env: NodeJS.ProcessEnv): RegistryCredentials | undefined {
  if (!/^[\w.-]+$/.test(helper))
    throw new Error(`Cannot run the credential helper ${JSON.stringify(helper)}: it is not a valid command name`);
  const { status, stdout } = spawnSync(`docker-credential-${helper}`, ["get"], { input: key, env, encoding: "utf8", timeout: helperMsMax });
  if (status !== 0) return undefined;
  const { Username: username, Secret: secret } = JSON.parse(stdout) as { Username: string; Secret: string };
  const isToken = username === "<token>";
  return { username: isToken ? "" : username, password: isToken ? "" : secret, identityToken: isToken ? secret : "", registryToken: "" };
}
