// The objects that an entry of a check file stands for: a path, a chart with values, or an inline manifest. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { FieldReader } from "@lenj/experiments/file/field-reader";
import type { FieldPath } from "@lenj/experiments/file/file-problems";
import { readNamespace } from "@lenj/experiments/file/read-values";

export interface Chart {
  readonly path: string;
  readonly namespace: string;
  readonly release?: string | undefined;
  /** The path of a values file, or the values. */
  readonly values?: string | object | undefined;
}

/** Paths are relative to `directory`. */
export interface Sources {
  readonly directory: string;
  exists(path: string): boolean;
  /** Reads a file, a directory, a kustomization or a chart. Throws Error. */
  read(path: string, namespace: string): KubeObject[];
  render(chart: Chart): KubeObject[];
}

export function readObjects(reader: FieldReader, at: FieldPath, entry: unknown, namespace: string, sources: Sources): KubeObject[] {
  const read = (): KubeObject[] | undefined => {
    if (typeof entry === "string" && entry !== "") return sources.read(entry, namespace);
    if (!isJSONObject(entry)) throw new Error("it must be a path, a manifest, or a mapping with `chart`");
    if (entry["chart"] === undefined) return [entry as KubeObject];
    const chart = readChart(new FieldReader(entry, [...reader.path, ...at], reader.problems), namespace);
    return chart && sources.render(chart);
  };
  try {
    const objects = read();
    if (objects?.length === 0) throw new Error("it has no objects");
    for (const [index, { apiVersion, kind, metadata }] of (objects ?? []).entries()) {
      const missing = Object.entries({ apiVersion, kind, "metadata.name": metadata?.name }).find(([, value]) => typeof value !== "string");
      if (missing !== undefined) throw new Error(`object ${index + 1} has no ${missing[0]}`);
    }
    return objects ?? [];
  } catch (error) {
    reader.report(at, `is invalid: ${(error as Error).message}`);
    return [];
  }
}

function readChart(reader: FieldReader, defaultNamespace: string): Chart | undefined {
  const path = reader.text("chart");
  const namespace = readNamespace(reader) ?? defaultNamespace;
  const release = reader.matching("release", "the name of a release", /^[a-z0-9][a-z0-9.-]*$/);
  const values = reader.read("values", "a path or a mapping", (value) =>
    typeof value === "string" || isJSONObject(value) ? value : undefined,
  );
  reader.finish();
  return path === undefined ? undefined : { path, namespace, release, values };
}
