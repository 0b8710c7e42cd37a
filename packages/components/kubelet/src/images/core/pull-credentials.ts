// Credentials from image pull secrets. Upstream: pkg/credentialprovider.
import { compareStrings } from "@lenj/base";
import { qualifiedName } from "./image-name.js";

export interface RegistryCredential {
  readonly username: string;
  readonly password: string;
  readonly email?: string;
  /** Position of the text that it stands in. */
  readonly config: number;
}

/** The entries under this key are used for Docker Hub if no other matches. */
const hubKey = "index.docker.io";

/**
 * Credentials for `image` in the texts of docker config files, most specific entry first.
 * Throws Error if any entry is malformed, whichever registry it is for.
 */
export function pullCredentials(image: string, configs: readonly string[], decodeBase64: (text: string) => string): RegistryCredential[] {
  const entries = configs.flatMap((text, config) =>
    Object.entries(fieldOf(JSON.parse(text), "auths") ?? {}).map(([address, entry]) => ({
      key: keyOf(address),
      credential: { ...credentialOf(entry, decodeBase64), config },
    })),
  );
  const found = entries.filter(({ key }) => isForImage(key, image)).sort((left, right) => compareStrings(right.key, left.key));
  const isFallback = found.length === 0 && isForImage("docker.io", image);
  return (isFallback ? entries.filter(({ key }) => key === hubKey) : found).map(({ credential }) => credential);
}

/** Without the scheme and the version of the registry's API. */
const keyOf = (address: string): string =>
  address
    .replace(/^https?:\/\//, "")
    .replace(/^([^/]*)\/v[12]\//, "$1/")
    .replace(/^([^/]*)\/$/, "$1");

/** `key`: a registry, with `*` in parts of its host name, and perhaps the beginning of a path. */
export function isForImage(key: string, image: string): boolean {
  const split = (name: string): string[] => /^([^/]*?)(:\d+)?(\/.*)?$/s.exec(name)?.slice(1) ?? [];
  const [glob = "", keyPort, keyPath = ""] = split(key);
  const [host = "", port, path = ""] = split(qualifiedName(image));
  const pattern = new RegExp(`^${glob.replace(/[^\w*-]/g, "\\$&").replaceAll("*", "[^.]*")}$`);
  return keyPort === port && pattern.test(host) && path.replace(/[:@].*/, "").startsWith(keyPath);
}

/** Go's JSON decoder ignores the case of field names. */
const fieldOf = (object: unknown, name: string): unknown =>
  Object.entries(object ?? {}).findLast(([key]) => key.toLowerCase() === name)?.[1];

function credentialOf(entry: unknown, decodeBase64: (text: string) => string): Omit<RegistryCredential, "config"> {
  const [username = "", password = "", email, auth = ""] = ["username", "password", "email", "auth"].map((name) => {
    const value = fieldOf(entry, name) ?? undefined;
    if (value === undefined || typeof value === "string") return value;
    throw new Error(`json: cannot unmarshal ${typeof value} into the string field ${name} of a docker config`);
  });
  const login = { username, password, ...(email !== undefined && { email }) };
  if (auth === "") return login;
  const text = decodeBase64(auth);
  const colon = text.indexOf(":");
  if (colon === -1) throw new Error("unable to parse auth field, must be formatted as base64(username:password)");
  return { ...login, username: text.slice(0, colon), password: text.slice(colon + 1) };
}
