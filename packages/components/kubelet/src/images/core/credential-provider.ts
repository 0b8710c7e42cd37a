// Credential provider plugins: which one matches an image, and how its response is parsed. Pure.
// Source: pkg/credentialprovider/plugin; kubelet.config.k8s.io/v1 CredentialProviderConfig.
import { parseYAML } from "@lenj/apimachinery/yaml";
import { parseDuration } from "@lenj/component-base";
import { registryOf } from "./image-name.js";
import { isForImage } from "./pull-credentials.js";

export interface CredentialProvider {
  /** Of the program, in the directory of --image-credential-provider-bin-dir. */
  readonly name: string;
  readonly matchImages: readonly string[];
  readonly defaultCacheMs: number;
  readonly apiVersion: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

const versions = ["credentialprovider.kubelet.k8s.io/v1", "credentialprovider.kubelet.k8s.io/v1beta1"];

interface ProviderFields {
  readonly name?: string;
  readonly matchImages?: readonly string[];
  readonly defaultCacheDuration?: string;
  readonly apiVersion?: string;
  readonly args?: readonly string[];
  readonly env?: readonly { readonly name: string; readonly value?: string }[];
}

/** Throws Error that names the field. */
export function parseProviders(text: Uint8Array | string): CredentialProvider[] {
  const { kind, providers = [] } = (parseYAML(text).value ?? {}) as { kind?: string; providers?: readonly ProviderFields[] };
  if (kind !== "CredentialProviderConfig") throw new Error(`no kind ${JSON.stringify(kind ?? "")}: expected a CredentialProviderConfig`);
  if (providers.length === 0) throw new Error("providers: Required value: at least 1 item in plugins is required");
  return providers.map((provider, position) => {
    const { name = "", matchImages = [], defaultCacheDuration, apiVersion = "", args = [], env = [] } = provider;
    const refuse = (field: string, why: string): never => {
      throw new Error(`providers[${position}].${field}: ${why}`);
    };
    if (name === "" || name === "." || name === ".." || /[\s/]/.test(name))
      refuse("name", `Invalid value: ${JSON.stringify(name)}: must be the name of an executable`);
    if (matchImages.length === 0) refuse("matchImages", "Required value: at least 1 item in matchImages is required");
    if (defaultCacheDuration === undefined) refuse("defaultCacheDuration", "Required value");
    if (!versions.includes(apiVersion))
      refuse("apiVersion", `Unsupported value: ${JSON.stringify(apiVersion)}: supported values: ${versions.join(", ")}`);
    const variables = Object.fromEntries(env.map(({ name: key, value = "" }) => [key, value]));
    return { name, matchImages, defaultCacheMs: parseDuration(defaultCacheDuration ?? "0"), apiVersion, args, env: variables };
  });
}

export const isAskedFor = ({ matchImages }: CredentialProvider, image: string): boolean =>
  matchImages.some((pattern) => isForImage(pattern, image));

export interface ProvidedCredentials {
  /** In the form of a docker config file. */
  readonly config: string;
  /** What else they are for: the same question need not be asked again. */
  readonly cacheKey: string;
  readonly cacheMs: number;
}

/** Throws Error if the plugin's response is invalid. */
export function parseResponse(provider: CredentialProvider, image: string, text: string): ProvidedCredentials {
  const { kind, apiVersion, cacheKeyType, cacheDuration, auth } = JSON.parse(text) as Readonly<Record<string, unknown>>;
  if (kind !== "CredentialProviderResponse" || apiVersion !== provider.apiVersion)
    throw new Error(
      `apiVersion from credential plugin response did not match expected apiVersion:${provider.apiVersion}, actual apiVersion:${String(apiVersion)}`,
    );
  const keys: Readonly<Record<string, string>> = { Image: image, Registry: registryOf(image), Global: "*" };
  const cacheKey = keys[String(cacheKeyType)];
  if (cacheKey === undefined)
    throw new Error(`credential provider plugin did not return a valid cacheKeyType: ${JSON.stringify(cacheKeyType ?? "")}`);
  const cacheMs = typeof cacheDuration === "string" ? parseDuration(cacheDuration) : provider.defaultCacheMs;
  return { config: JSON.stringify({ auths: auth ?? {} }), cacheKey, cacheMs };
}
