// Logins that `docker login` keeps: in its file, or with the helper that the file names.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { attempt, messageOf } from "@lenj/base";
import type { RegistryCredentials } from "@lenj/runtime/registry";
import { dockerDirectory } from "./docker-settings.js";
import { normalizeRegistry } from "./logins.js";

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

/**
 * The login for a registry ("docker.io", "quay.io", "127.0.0.1:5000"); undefined where there is none.
 * Rejects with Error if the file cannot be read, or if its helper cannot run.
 */
export async function loginFor(name: string, environment: NodeJS.ProcessEnv = process.env): Promise<RegistryCredentials | undefined> {
  const config = await readConfig(`${dockerDirectory(environment)}/config.json`);
  const registry = normalizeRegistry(name);
  const key = registry === "docker.io" ? dockerHub : registry;
  const helper = config.credHelpers?.[key] ?? config.credHelpers?.[registry] ?? config.credsStore;
  if (helper !== undefined && helper !== "") return askHelper(helper, key, environment);
  const found = config.auths?.[key] ?? Object.entries(config.auths ?? {}).find(([other]) => registryOf(other) === registry)?.[1];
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

async function readConfig(file: string): Promise<DockerConfig> {
  const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return "";
    throw new Error(`cannot read ${file}: ${messageOf(error)}`, { cause: error });
  });
  // The parser's message would quote the file, which holds passwords.
  const config = attempt(() => (JSON.parse(text.trim() || "{}") as DockerConfig | null) ?? {});
  if (config === undefined) throw new Error(`cannot read ${file}: it is not valid JSON`);
  return config;
}

/** "https://quay.io/v1/" → "quay.io" */
const registryOf = (name: string): string => normalizeRegistry(name.replace(/^https?:\/\//, "").replace(/\/.*$/, ""));

/** Source: docker-credential-helpers. A helper that has no login for the registry exits with an error. */
async function askHelper(helper: string, key: string, env: NodeJS.ProcessEnv): Promise<RegistryCredentials | undefined> {
  const program = `docker-credential-${helper}`;
  if (!/^[\w.-]+$/.test(helper)) throw new Error(`cannot run ${JSON.stringify(program)}: it is not a valid command name`);
  const running = promisify(execFile)(program, ["get"], { env, timeout: helperMsMax, killSignal: "SIGKILL" });
  // A helper may exit without reading its input.
  running.child.stdin?.on("error", () => {}).end(key);
  const output = await running.catch(({ code, signal }: { code?: number | string | null; signal?: string }) => {
    if (typeof code === "number") return undefined;
    throw new Error(`cannot run ${program}: ${running.child.killed ? `no response within ${helperMsMax / 1_000} s` : (code ?? signal)}`);
  });
  if (output === undefined) return undefined;
  const { Username: username = "", Secret: secret } =
    attempt(() => JSON.parse(output.stdout) as { Username?: string; Secret?: string }) ?? {};
  if (secret === undefined) throw new Error(`${program} printed no credentials`);
  const isToken = username === "<token>";
  return { username: isToken ? "" : username, password: isToken ? "" : secret, identityToken: isToken ? secret : "", registryToken: "" };
}
