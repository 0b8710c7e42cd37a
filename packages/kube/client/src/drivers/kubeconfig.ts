// Reads a kubeconfig file into a ClientConfig. Upstream: client-go tools/clientcmd.

import { readFile } from "node:fs/promises";
import { dirname, isAbsolute, resolve } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { defined } from "@lenj/base";
import type { ClientConfig } from "../config/client-config.js";
import { credentialsOf, type UserEntry } from "../config/user-entry.js";

/** Name of the cluster extension that announces the gRPC API: `{server: "host:port"}`. */
export const GRPC_EXTENSION = "lenj.dev/grpc";

interface NamedExtension {
  name?: string;
  extension?: unknown;
}
interface ClusterEntry {
  server?: string;
  "certificate-authority"?: string;
  "certificate-authority-data"?: string;
  "insecure-skip-tls-verify"?: boolean;
  "tls-server-name"?: string;
  "proxy-url"?: string;
  extensions?: NamedExtension[];
}
interface ContextEntry {
  cluster?: string;
  user?: string;
  namespace?: string;
}
interface Kubeconfig {
  "current-context"?: string;
  clusters?: { name?: string; cluster?: ClusterEntry }[] | null;
  users?: { name?: string; user?: UserEntry }[] | null;
  contexts?: { name?: string; context?: ContextEntry }[] | null;
}

/** Reads `path`. Relative paths in it are resolved against its directory. `context` defaults to the current context. Throws an Error that names what is missing. */
export async function loadKubeconfig(path: string, options: { readonly context?: string } = {}): Promise<ClientConfig> {
  const text = await readFile(path);
  return parseKubeconfig(text, { ...options, folder: dirname(resolve(path)), origin: path });
}

export async function parseKubeconfig(
  text: string | Uint8Array,
  options: { readonly context?: string; readonly folder: string; readonly origin: string },
): Promise<ClientConfig> {
  try {
    return await configOf(parseDocument(text), options);
  } catch (cause) {
    throw new Error(`Cannot use kubeconfig ${options.origin}: ${(cause as Error).message}`, { cause });
  }
}

async function configOf(config: Kubeconfig, options: { readonly context?: string; readonly folder: string }): Promise<ClientConfig> {
  const contextName = options.context ?? config["current-context"] ?? "";
  const context = named(config, "contexts", contextName)?.context;
  if (context === undefined) throw new Error(`context "${contextName}" does not exist`);
  const clusterName = context.cluster ?? "";
  const cluster = named(config, "clusters", clusterName)?.cluster;
  if (cluster?.server === undefined || cluster.server === "") throw new Error(`cluster "${clusterName}" does not exist or has no server`);
  const userName = context.user ?? "";
  const user = named(config, "users", userName);
  if (user === undefined && userName !== "") throw new Error(`user "${userName}" does not exist`);
  checkCluster(cluster, clusterName);
  return assemble(cluster, { name: userName, entry: user?.user ?? {} }, context, options.folder);
}

type Lists = Required<Omit<Kubeconfig, "current-context">>;

function named<K extends keyof Lists>(config: Kubeconfig, list: K, name: string): NonNullable<Lists[K]>[number] | undefined {
  const entries = config[list] ?? [];
  if (!Array.isArray(entries)) throw new Error(`${list}: must be a list`);
  return (entries as { name?: unknown }[]).find((entry) => entry !== null && String(entry.name ?? "") === name) as
    | NonNullable<Lists[K]>[number]
    | undefined;
}

function checkCluster(cluster: ClusterEntry, name: string): void {
  const where = `cluster "${name}": `;
  const skip: unknown = cluster["insecure-skip-tls-verify"];
  if (skip !== undefined && skip !== null && typeof skip !== "boolean") {
    throw new Error(`${where}insecure-skip-tls-verify: must be true or false, not ${JSON.stringify(skip)}`);
  }
  if (!/^https?:\/\/[^/]/.test(String(cluster.server)) || !URL.canParse(String(cluster.server))) {
    throw new Error(`${where}server: must be a URL like https://host:6443, not ${JSON.stringify(cluster.server)}`);
  }
  if (cluster["proxy-url"]) throw new Error(`${where}proxy-url is not supported`);
  const ca = cluster["certificate-authority-data"] || cluster["certificate-authority"];
  if (skip === true && ca) throw new Error(`${where}specifying a root certificates file with the insecure flag is not allowed`);
}

async function assemble(
  cluster: ClusterEntry,
  user: { readonly name: string; readonly entry: UserEntry },
  context: ContextEntry,
  folder: string,
): Promise<ClientConfig> {
  const { entry } = user;
  const caData = await dataOrFile(cluster, "certificate-authority", folder);
  const clientCertificateData = await dataOrFile(entry, "client-certificate", folder);
  const clientKeyData = await dataOrFile(entry, "client-key", folder);
  if (clientCertificateData !== undefined && clientKeyData === undefined) {
    throw new Error(`client-key-data or client-key must be specified for ${user.name} to use the clientCert authentication method.`);
  }
  const extension = cluster.extensions?.find(({ name }) => name === GRPC_EXTENSION)?.extension as { server?: string } | undefined;
  const serverName = cluster["tls-server-name"];
  // As upstream tells a plugin of the cluster. Source: client.authentication.k8s.io/v1 Cluster.
  const about = (): Record<string, unknown> => ({
    server: cluster.server,
    ...(serverName !== undefined && { "tls-server-name": serverName }),
    ...(cluster["insecure-skip-tls-verify"] === true && { "insecure-skip-tls-verify": true }),
    ...(caData !== undefined && { "certificate-authority-data": Buffer.from(caData).toString("base64") }),
    config: cluster.extensions?.find(({ name }) => name === "client.authentication.k8s.io/exec")?.extension ?? null,
  });
  return {
    server: cluster.server ?? "",
    namespace: context.namespace ?? "default",
    ...defined({ grpcServer: extension?.server, caData, clientCertificateData, clientKeyData }),
    ...credentialsOf(entry, user.name, { folder, cluster: about }),
    ...(entry.tokenFile !== undefined && entry.tokenFile !== "" && { tokenFile: inFolder(entry.tokenFile, folder) }),
    ...(cluster["insecure-skip-tls-verify"] === true && { insecureSkipTLSVerify: true }),
    ...(serverName !== undefined && { tlsServerName: serverName }),
  };
}

/** The PEM text of `<field>-data`, or else of the file that `<field>` names, as in client-go. */
async function dataOrFile(
  entry: ClusterEntry | UserEntry,
  field: "certificate-authority" | "client-certificate" | "client-key",
  folder: string,
): Promise<string | undefined> {
  const { [field]: file, [`${field}-data`]: data } = entry as Readonly<Record<string, string | undefined>>;
  let text: string;
  if (data !== undefined && data !== null && data !== "") text = decodeBase64(String(data), `${field}-data`);
  else if (file !== undefined && file !== null && file !== "") text = await readPEM(inFolder(String(file), folder), field);
  else return undefined;
  if (!text.includes("-----BEGIN ")) throw new Error(`${field}: unable to parse bytes as PEM block`);
  return text;
}

async function readPEM(file: string, field: string): Promise<string> {
  try {
    return await readFile(file, "utf8");
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new Error(`unable to read ${field} ${file}: ${code === "ENOENT" ? "no such file or directory" : message}`, { cause });
  }
}

/** Node skips what is no base64, so that a damaged certificate would look like another one. */
function decodeBase64(text: string, field: string): string {
  const clean = text.replace(/[\r\n]/g, "");
  const bad = /[^A-Za-z0-9+/=]|=(?!=?$)/.exec(clean);
  if (bad !== null || clean.length % 4 !== 0) throw new Error(`${field}: illegal base64 data at input byte ${bad?.index ?? clean.length}`);
  return Buffer.from(clean, "base64").toString("utf8");
}

function inFolder(file: string, folder: string): string {
  return isAbsolute(file) ? file : resolve(folder, file);
}

function parseDocument(text: string | Uint8Array): Kubeconfig {
  const { value } = parseYAML(text);
  if (value === null) throw new Error("invalid configuration: no configuration has been provided");
  if (typeof value !== "object" || Array.isArray(value)) throw new Error("must be a mapping of keys to values");
  const { kind } = value as { kind?: unknown };
  if (kind !== undefined && kind !== "Config") throw new Error(`the file holds a ${String(kind)}, not a Config`);
  return value as Kubeconfig;
}
