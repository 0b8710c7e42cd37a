// The annotations that restrict access: source ranges and basic authentication. Pure.
import { attempt, type IPRange, parseIPRange } from "@lenj/base";
import { type Access, type BasicAuth, isSupportedHash } from "../access.js";
import type { AnnotationReader } from "./annotation-reader.js";

/** The decoded data of an Opaque Secret. */
export type SecretReader = (namespace: string, name: string) => Readonly<Record<string, string>> | undefined;

export function readAccess(reader: AnnotationReader, namespace: string, secretData: SecretReader): Access {
  const ranges = (name: string): IPRange[] | undefined => reader.read(name, "addresses or CIDR ranges separated by commas", parseRanges);
  const [allowed, legacy] = [ranges("allowlist-source-range"), ranges("whitelist-source-range")];
  return { allowed: allowed ?? legacy, denied: ranges("denylist-source-range"), basicAuth: readBasicAuth(reader, namespace, secretData) };
}

function parseRanges(text: string): IPRange[] | undefined {
  return attempt(() => {
    const entries = text.split(",").map((entry) => entry.trim());
    return entries.map((entry) => parseIPRange(entry.includes("/") ? entry : `${entry}/${entry.includes(":") ? 128 : 32}`));
  });
}

function readBasicAuth(reader: AnnotationReader, namespace: string, secretData: SecretReader): BasicAuth | undefined {
  const type = reader.text("auth-type", '"basic"', /^basic$/);
  const name = reader.read("auth-secret", `the name of a Secret in the namespace ${namespace}`, (text) =>
    text.includes("/") ? (text.startsWith(`${namespace}/`) ? text.slice(namespace.length + 1) : undefined) : text,
  );
  const format = reader.text("auth-secret-type", '"auth-file" or "auth-map"', /^auth-(file|map)$/) ?? "auth-file";
  const realm = reader.read("auth-realm", "text", (text) => text.replace(/[^ -~]|["\\]/g, "")) ?? "";
  if ((type === undefined && name === undefined) || reader.closedBecause !== undefined) return undefined;
  const close = (cause: string): undefined => void reader.close("InvalidBasicAuth", cause);
  if (type === undefined || name === undefined) return close("basic authentication needs both auth-type and auth-secret");
  const data = secretData(namespace, name);
  if (data === undefined) return close(`there is no Opaque Secret ${namespace}/${name} for basic authentication`);
  if (format === "auth-file" && data["auth"] === undefined) return close(`the Secret ${namespace}/${name} has no key "auth"`);
  const lines = format === "auth-map" ? Object.entries(data).map((entry) => entry.join(":")) : (data["auth"] ?? "").split("\n");
  const entries = lines.map((line) => line.trim().split(":")).filter((parts) => parts.length > 1 && !parts[0]?.startsWith("#"));
  const users = new Map(entries.map(([user = "", hash = ""]) => [user, hash]));
  const unsupported = [...users.values()].filter((hash) => !isSupportedHash(hash)).length;
  if (unsupported > 0) {
    const message = `Users in the Secret ${namespace}/${name} cannot log in (${unsupported} of ${users.size}): their password hash is not apr1, MD5 crypt, bcrypt or SHA-1.`;
    reader.problems.push({ reason: "InvalidBasicAuth", message });
  }
  return { realm, users };
}
