// configMapGenerator and secretGenerator.

import { cut } from "@lenj/base";
import { encodeBase64 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import type { KubeObject } from "@lenj/client";
import { baseName } from "@lenj/shell/files";
import { formatJSON } from "../print/json.js";
import { checkKeys, hasName, type Resource } from "./resource.js";

type Pairs = Record<string, string>;
type Generated = KubeObject & { data?: Pairs | undefined; type?: string | undefined };

export interface GeneratorOptions {
  readonly labels?: Pairs;
  readonly annotations?: Pairs;
  readonly disableNameSuffixHash?: boolean;
  readonly immutable?: boolean;
}

export interface Generator {
  readonly name: string;
  readonly namespace?: string;
  readonly behavior?: string;
  readonly type?: string;
  readonly literals?: string[];
  readonly files?: string[];
  readonly envs?: string[];
  readonly options?: GeneratorOptions;
}

function joinPairs(...maps: (Pairs | undefined)[]): Pairs | undefined {
  const entries = maps.flatMap((map) => Object.entries(map ?? {}));
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Adds the object to `resources`, or changes the one of a base. */
export function generate(
  resources: Resource[],
  kind: string,
  generator: Generator,
  shared: GeneratorOptions,
  read: (path: string) => string,
): void {
  checkKeys(
    generator,
    `a ${kind} generator`,
    `name, namespace, behavior, literals, files, envs, options${kind === "Secret" ? ", type" : ""}`,
  );
  const { name, namespace, behavior = "create", options = {} } = generator;
  for (const one of [shared, options]) checkKeys(one, "generator options", "labels, annotations, disableNameSuffixHash, immutable");
  const base = resources.find(
    (one) =>
      one.object.kind === kind && hasName(one, name) && (namespace ?? one.object.metadata?.namespace) === one.object.metadata?.namespace,
  );
  if ((base !== undefined) !== ["merge", "replace"].includes(behavior))
    throw new Error(`${kind} ${name} ${base ? "exists; behavior must be merge or replace" : "does not exist; cannot merge or replace"}`);
  const old: Generated = base?.object ?? {};
  const data = readData(generator, read).map(([key, value]) => [key, kind === "Secret" ? encodeSecret(value) : value] as const);
  const object: Generated = {
    apiVersion: "v1",
    kind,
    metadata: {
      name: old.metadata?.name ?? name,
      namespace: old.metadata?.namespace ?? namespace,
      labels: joinPairs(old.metadata?.labels, shared.labels, options.labels),
      annotations: joinPairs(old.metadata?.annotations, shared.annotations, options.annotations),
    },
    data: joinPairs(behavior === "merge" ? old.data : {}, Object.fromEntries(data)),
    ...(kind === "Secret" && { type: generator.type ?? old.type ?? "Opaque" }),
    ...((shared.immutable || options.immutable) && { immutable: true }),
  };
  const needsHash = !shared.disableNameSuffixHash && !options.disableNameSuffixHash && (base === undefined || base.needsHash === true);
  const result = { object: JSON.parse(JSON.stringify(object)) as KubeObject, needsHash };
  if (base === undefined) resources.push({ ...result, formerNames: [] });
  else Object.assign(base, result);
}

function readData(
  { name, envs = [], literals = [], files = [] }: Generator,
  read: (path: string) => string,
): (readonly [string, string])[] {
  const lines = envs.flatMap((path) => read(path).split(/\r?\n/)).map((line) => cut(line.trimStart(), "="));
  const pairs = [
    ...lines.filter(([key]) => /^[^#]/.test(key)).map(([key, value = ""]) => [key, value] as const),
    ...literals.map((literal) => {
      const [key, value] = cut(literal, "=");
      if (key === "" || value === undefined) throw new Error(`invalid literal source ${literal}, expected key=value`);
      return [key, value.replace(/^(["'])(.*)\1$/s, "$2")] as const;
    }),
    ...files.map((source) => cut(source, "=")).map(([key, path]) => [path === undefined ? baseName(key) : key, read(path ?? key)] as const),
  ];
  const repeated = pairs.find(([key], index) => pairs.findIndex(([other]) => other === key) !== index);
  if (repeated !== undefined) throw new Error(`configmap ${name} illegally repeats the key \`${repeated[0]}\``);
  return pairs;
}

/** kustomize breaks long values into lines, and the hash covers the line breaks. */
function encodeSecret(value: string): string {
  const text = encodeBase64(value);
  return text.length < 70 ? text : text.replace(/.{1,70}/g, "$&\n");
}

/** Source: sigs.k8s.io/kustomize/api/hasher, where the name is always empty. The replacements avoid words. */
export function hashOf({ kind, type, data }: Generated): string {
  const digest = createHash("sha256")
    .update(formatJSON({ kind, type, name: "", data: data ?? "" }))
    .digest("hex");
  return digest.slice(0, 10).replace(/[013ae]/g, (digit) => "ghkmt".charAt("013ae".indexOf(digit)));
}
