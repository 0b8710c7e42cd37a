// EncryptionConfiguration: which resources are encrypted in the store, and with which keys. Pure.
// Source: k8s.io/apiserver pkg/apis/apiserver/validation/validation_encryption.go, pkg/server/options/encryptionconfig.
import { parseDurationNs } from "@lenj/apimachinery";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type Cipher, ciphers, keySizes } from "./ciphers.js";

/** One way in which values may lie in the store; without a cipher: as they are. */
export interface Provider {
  /** With which stored values begin. */
  readonly prefix: string;
  readonly cipher: Cipher | undefined;
  /** Tells the keys of one configuration from those of the next. */
  readonly key: string;
}

/** Where a key management service is found. */
export interface KeyServiceSettings {
  readonly name: string;
  /** unix:///path */
  readonly endpoint: string;
  readonly timeoutMs: number;
}

/** Gives the cipher of a service, the same one for the same settings. */
export type KeyServices = (settings: KeyServiceSettings) => Cipher;

export interface EncryptionRule {
  /** `secrets`, `deployments.apps`, `*.apps`, `*.` for the core group, `*.*` for all. */
  readonly resources: readonly string[];
  /** The first writes; all read. */
  readonly providers: readonly Provider[];
}

const identity: Provider = { prefix: "", cipher: undefined, key: "" };

/** Throws Error that names what is wrong and where. */
export function parseEncryptionConfiguration(text: string, services: KeyServices): readonly EncryptionRule[] {
  const serviceNames = new Set<string>();
  const { kind, resources } = (parseYAML(text).value ?? {}) as {
    kind?: string;
    resources?: { resources?: string[]; providers?: object[] }[];
  };
  if (kind !== "EncryptionConfiguration") throw new Error(`kind must be EncryptionConfiguration, not ${JSON.stringify(kind ?? "")}`);
  if (!Array.isArray(resources) || resources.length === 0) throw new Error("resources: Required value: at least one resources is required");
  return resources.map((rule, position) => {
    const at = `resources[${position}]`;
    const names = rule.resources ?? [];
    if (names.length === 0) throw new Error(`${at}.resources: Required value: at least one resources[${position}].resources is required`);
    for (const [i, name] of names.entries())
      checkName(
        name,
        names.filter((_, j) => j !== i),
        `${at}.resources`,
      );
    const providers = (rule.providers ?? []).flatMap((provider, index) =>
      readProvider(provider, `${at}.providers[${index}]`, { services, serviceNames }),
    );
    if (providers.length === 0) throw new Error(`${at}.providers: Required value: at least one provider is required`);
    return { resources: names, providers };
  });
}

export function matchesResource(
  names: readonly string[],
  { group, resource }: { readonly group: string; readonly resource: string },
): boolean {
  return names.some((name) => name === "*.*" || name === `*.${group}` || name === (group === "" ? resource : `${resource}.${group}`));
}

function checkName(name: string, others: readonly string[], at: string): void {
  const refuse = (why: string): never => {
    throw new Error(`${at}: Invalid value: ${JSON.stringify(name)}: ${why}`);
  };
  if (name !== name.toLowerCase()) refuse("resource name should not contain capital letters");
  if (name === "*") refuse("use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources");
  if (name.endsWith(".events.k8s.io"))
    refuse("'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file");
  if (name.endsWith(".*") && name !== "*.*") refuse("encrypting the same resource across groups is not supported");
  if (name.endsWith(".extensions")) refuse("'extensions' group has been removed and cannot be used for encryption");
  if (["apiserveripinfo", "serviceipallocations", "servicenodeportallocations"].includes(name))
    refuse("resources which do not have REST API/s cannot be encrypted");
  if (others.includes(name)) refuse("the same resource cannot be specified multiple times");
  if (others.includes("*.*") || others.includes(`*.${name.split(".").slice(1).join(".")}`))
    refuse("using overlapping resources such as 'secrets' and '*.' in the same resource list is not allowed as they will be masked");
}

function readProvider(
  provider: object,
  at: string,
  { services, serviceNames }: { readonly services: KeyServices; readonly serviceNames: Set<string> },
): Provider[] {
  const kinds = Object.keys(provider);
  const [kind = ""] = kinds;
  if (kinds.length > 1)
    throw new Error(
      `${at}: Invalid value: more than one provider specified in a single element, should split into different list elements`,
    );
  if (kind === "identity") return [identity];
  if (kind === "kms") {
    const settings = readKeyService((provider as { kms?: Record<string, unknown> }).kms ?? {}, `${at}.kms`);
    if (serviceNames.has(settings.name))
      throw new Error(
        `${at}.kms.name: Invalid value: ${JSON.stringify(settings.name)}: duplicate KMS provider name ${settings.name}, names must be unique`,
      );
    serviceNames.add(settings.name);
    const prefix = `k8s:enc:kms:v2:${settings.name}:`;
    return [{ prefix, cipher: services(settings), key: prefix }];
  }
  if (kind !== "aescbc" && kind !== "aesgcm" && kind !== "secretbox")
    throw new Error(
      `${at}: Invalid value: provider does not contain any of the expected providers: aescbc, aesgcm, kms, secretbox, identity`,
    );
  const { keys = [] } = ((provider as Record<string, unknown>)[kind] ?? {}) as { keys?: { name?: string; secret?: string }[] };
  if (keys.length === 0) throw new Error(`${at}.${kind}.keys: Required value: at least one keys is required`);
  return keys.map(({ name = "", secret = "" }, index) => {
    const where = `${at}.${kind}.keys[${index}]`;
    if (name === "") throw new Error(`${where}.name: Required value: name is a mandatory field for a key`);
    if (secret === "") throw new Error(`${where}.secret: Required value: secret is a mandatory field for a key`);
    const key = Buffer.from(secret, "base64");
    if (key.toString("base64").replace(/=+$/, "") !== secret.trim().replace(/=+$/, ""))
      throw new Error(`${where}.secret: Invalid value: "REDACTED": secrets must be base64 encoded`);
    if (!keySizes[kind].includes(key.length))
      throw new Error(
        `${where}.secret: Invalid value: "REDACTED": secret is not of the expected length, got ${key.length}, expected one of [${keySizes[kind].join(" ")}]`,
      );
    return { prefix: `k8s:enc:${kind}:v1:${name}:`, cipher: ciphers[kind](key), key: `${kind}:${name}:${secret}` };
  });
}

function readKeyService(given: Readonly<Record<string, unknown>>, at: string): KeyServiceSettings {
  const refuse = (field: string, value: unknown, why: string): never => {
    throw new Error(`${at}.${field}: Invalid value: ${JSON.stringify(value)}: ${why}`);
  };
  const { apiVersion = "v1", name = "", endpoint = "", timeout = "3s", cachesize } = given;
  if (name === "") throw new Error(`${at}.name: Required value: name is a mandatory field for a provider`);
  if (apiVersion === "v1")
    refuse("apiVersion", apiVersion, "KMSv1 is deprecated and will only receive security updates going forward. Use KMSv2 instead");
  if (apiVersion !== "v2")
    refuse("apiVersion", apiVersion, "unsupported apiVersion apiVersion for KMS provider, only v1 and v2 are supported");
  if (String(name).includes(":")) refuse("name", name, `invalid KMS provider name ${name}, must not contain ':'`);
  if (endpoint === "") refuse("endpoint", "", "endpoint is a mandatory field for a kms");
  const [scheme = ""] = String(endpoint).split("://");
  if (scheme !== "unix")
    refuse("endpoint", endpoint, `unsupported scheme ${JSON.stringify(scheme)} for KMS provider, only unix is supported`);
  if (cachesize !== undefined) refuse("cachesize", cachesize, "cachesize is not supported in v2");
  const timeoutMs = Number(parseDurationNs(String(timeout)) / 1_000_000n);
  if (timeoutMs <= 0) refuse("timeout", timeout, "timeout should be a positive value");
  return { name: String(name), endpoint: String(endpoint), timeoutMs };
}
