// Extenders as the configuration file names them. Pure.
// Source: k8s.io/kube-scheduler config/v1, pkg/scheduler/apis/config/validation.
import { fieldsOf } from "./configuration-fields.js";

export interface ExtenderTLS {
  readonly insecure: boolean;
  /** Whom the certificate has to name; "": the host of the URL. */
  readonly serverName: string;
  /** PEM, or the file that has it. */
  readonly ca?: PEM;
  readonly cert?: PEM;
  readonly key?: PEM;
}

export type PEM = { readonly text: string } | { readonly file: string };

export interface ExtenderSettings {
  readonly urlPrefix: string;
  /** "": it is not asked. */
  readonly filterVerb: string;
  readonly prioritizeVerb: string;
  readonly preemptVerb: string;
  readonly bindVerb: string;
  readonly weight: number;
  readonly tls: ExtenderTLS;
  readonly timeoutMs: number;
  /** It knows the nodes: their names are enough. */
  readonly nodeCacheCapable: boolean;
  /** Only pods that ask for one of them are sent to it; empty: all. */
  readonly managedResources: readonly string[];
  /** Resources that no filter of ours looks at. */
  readonly ignoredResources: readonly string[];
  /** Pods are placed without it when it does not answer. */
  readonly ignorable: boolean;
}

const TIMEOUT_MS = 5_000;
const texts = ["urlPrefix", "filterVerb", "prioritizeVerb", "preemptVerb", "bindVerb"] as const;
const known = [...texts, ...["weight", "enableHTTPS", "tlsConfig", "httpTimeout", "nodeCacheCapable", "managedResources", "ignorable"]];

/** Throws an Error that names the field which is wrong. */
export function parseExtenders(list: readonly unknown[], parseDuration: (text: string) => number): ExtenderSettings[] {
  const extenders = list.map((value, position) => parseExtender(value, `extenders[${position}]`, parseDuration));
  if (extenders.filter(({ bindVerb }) => bindVerb !== "").length > 1) throw new Error("extenders: only one extender can implement bind");
  const managed = extenders.flatMap(({ managedResources }) => managedResources);
  const twice = managed.find((name, position) => managed.indexOf(name) < position);
  if (twice !== undefined) throw new Error(`extenders: duplicate extender managed resource name ${JSON.stringify(twice)}`);
  return extenders;
}

function parseExtender(value: unknown, path: string, parseDuration: (text: string) => number): ExtenderSettings {
  const fields = fieldsOf(value, path, known);
  const [urlPrefix, filterVerb, prioritizeVerb, preemptVerb, bindVerb] = texts.map((field) => textOf(fields, path, field)) as [
    ...[string, string, string, string, string],
  ];
  if (!/^https?:\/\/./.test(urlPrefix)) throw new Error(`${path}.urlPrefix: must be a URL that begins with http:// or https://`);
  const weight = fields["weight"] ?? 0;
  if (typeof weight !== "number" || !Number.isInteger(weight)) throw new Error(`${path}.weight: must be a whole number`);
  if (prioritizeVerb !== "" && weight <= 0) throw new Error(`${path}.weight: must have a positive weight applied to it`);
  const resources = (fields["managedResources"] ?? []) as readonly unknown[];
  if (!Array.isArray(resources)) throw new Error(`${path}.managedResources: must be a list`);
  const managed = resources.map((one, position) => {
    const at = `${path}.managedResources[${position}]`;
    const resource = fieldsOf(one, at, ["name", "ignoredByScheduler"]);
    const name = textOf(resource, at, "name");
    if (!name.includes("/") || name.includes("kubernetes.io/"))
      throw new Error(`${at}.name: ${JSON.stringify(name)} is not the name of an extended resource`);
    return { name, isIgnored: resource["ignoredByScheduler"] === true };
  });
  const timeout = textOf(fields, path, "httpTimeout");
  return {
    urlPrefix,
    filterVerb,
    prioritizeVerb,
    preemptVerb,
    bindVerb,
    weight,
    tls: parseTLS(fields["tlsConfig"] ?? {}, `${path}.tlsConfig`, fields["enableHTTPS"] === true),
    timeoutMs: (timeout === "" ? 0 : parseDuration(timeout)) || TIMEOUT_MS,
    nodeCacheCapable: fields["nodeCacheCapable"] === true,
    managedResources: managed.map(({ name }) => name),
    ignoredResources: managed.flatMap(({ name, isIgnored }) => (isIgnored ? [name] : [])),
    ignorable: fields["ignorable"] === true,
  };
}

function parseTLS(value: unknown, path: string, isEnabled: boolean): ExtenderTLS {
  const files = { ca: ["caData", "caFile"], cert: ["certData", "certFile"], key: ["keyData", "keyFile"] } as const;
  const fields = fieldsOf(value, path, ["insecure", "serverName", ...Object.values(files).flat()]);
  const parts = Object.entries(files).flatMap(([part, [data, file]]): [string, PEM][] => {
    const [encoded, name] = [textOf(fields, path, data), textOf(fields, path, file)];
    if (encoded !== "") return [[part, { text: Buffer.from(encoded, "base64").toString("utf8") }]];
    return name === "" ? [] : [[part, { file: name }]];
  });
  const given = Object.fromEntries(parts) as Pick<ExtenderTLS, "ca" | "cert" | "key">;
  // Asked for HTTPS without an authority, upstream believes every certificate.
  const insecure = fields["insecure"] === true || (isEnabled && given.ca === undefined);
  return { insecure, serverName: textOf(fields, path, "serverName"), ...given };
}

function textOf(fields: Record<string, unknown>, path: string, field: string): string {
  const value = fields[field] ?? "";
  if (typeof value !== "string") throw new Error(`${path}.${field}: must be a string`);
  return value;
}
