// The objects that an entry of a check file stands for: a path, a chart with values, or an inline manifest. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { namespace } from "@lenj/experiments/file/common-fields";
import { type Field, type FieldPath, FieldReader, matching, shape, text, ValueType } from "@lenj/experiments/file/format/index";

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

const values = new ValueType({ type: ["string", "object"] }, "a path or a mapping", (value) =>
  typeof value === "string" || isJSONObject(value) ? value : undefined,
);

const chart = shape(
  {
    title: "Chart",
    fields: {
      chart: { ...text.optional("The path of a Helm chart. It needs `helm`."), isRequired: true },
      namespace,
      release: matching("the name of a release", /^[a-z0-9][a-z0-9.-]*$/).optional("The release."),
      values: values.optional("The chart's values."),
    },
  },
  ({ chart: path, namespace, ...rest }, _, inherited: string): Chart | undefined =>
    path === undefined ? undefined : { path, namespace: namespace ?? inherited, ...rest },
);

/** One entry or a list of entries for `readObjects`. */
export const objectsField = (help: string): Field<unknown> => ({
  ...new ValueType({}, "a file, directory or kustomization, an inline object, or a list of these", (value) => value).optional(help),
  shape: chart,
});

export function readObjects(reader: FieldReader, at: FieldPath, entry: unknown, inherited: string, sources: Sources): KubeObject[] {
  const read = (): KubeObject[] | undefined => {
    if (typeof entry === "string" && entry !== "") return sources.read(entry, inherited);
    if (!isJSONObject(entry)) throw new Error("it must be a path, a manifest, or a mapping with `chart`");
    if (entry["chart"] === undefined) return [entry as KubeObject];
    const nested = new FieldReader(entry, [...reader.path, ...at], reader.problems);
    const given = chart.read(nested, inherited);
    nested.finish();
    return given && sources.render(given);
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
