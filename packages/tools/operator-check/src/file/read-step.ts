// One step of a check file. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { compileCondition } from "@lenj/experiments/conditions";
import { argv, namespace, reference } from "@lenj/experiments/file/common-fields";
import { type FieldReader, oneOf, parsable, readOneOf, shape, text, ValueType } from "@lenj/experiments/file/format/index";
import { defined } from "@lenj/lab";
import type { Step, Target } from "../check.js";
import { targetOf } from "../testbed/objects.js";
import { objectsField, readObjects, type Sources } from "./read-objects.js";

const titleLengthMax = 100;
const noObjects = { objects: [] };

interface Context {
  readonly namespace: string;
  readonly sources: Sources;
}

const objectsOf = (reader: FieldReader, key: string, value: unknown, { namespace, sources }: Context): KubeObject[] =>
  [value].flat().flatMap((entry) => readObjects(reader, [key], entry, namespace, sources));

function targetNamed(given: string | undefined, { namespace }: Context): Target {
  const [kind = "", name = ""] = given?.split("/") ?? [];
  return { kind, name, namespace };
}

const mergePatch = new ValueType({ type: "object" }, "a mapping", (value) => (isJSONObject(value) ? value : undefined));
const jsonPatch = new ValueType({ type: "array" }, "a list of JSON Patch operations", (value) =>
  Array.isArray(value) ? (value as unknown[]) : undefined,
);
const patches = {
  merge: shape({ fields: { merge: mergePatch.optional("A merge patch.") } }, ({ merge }) => ({ type: "merge", body: merge })),
  json: shape({ fields: { json: jsonPatch.optional("A JSON patch.") } }, ({ json }) => ({ type: "json", body: json })),
};

/** `detail` is for the default title. */
const types = {
  apply: shape(
    { fields: { apply: objectsField("Applies objects, with server-side apply. It deletes nothing, so upgrade a chart with `run`.") } },
    ({ apply }, reader, context: Context) => ({
      type: "apply",
      objects: objectsOf(reader, "apply", apply, context),
    }),
  ),
  delete: shape(
    { fields: { delete: objectsField("Deletes objects. It also takes one KIND/NAME, but not in a list.") } },
    ({ delete: given }, reader, context: Context) => {
      const isReference = typeof given === "string" && !/\.(ya?ml|json)$/i.test(given) && !context.sources.exists(given);
      const targets = isReference
        ? [targetNamed(reference.read(reader, "delete"), context)]
        : objectsOf(reader, "delete", given, context).map((object) => targetOf(object, context.namespace));
      return { type: "delete", targets };
    },
  ),
  patch: shape(
    {
      fields: {
        patch: reference.optional("Patches an object."),
        subresource: oneOf(["status", "scale"]).optional("Patches this subresource."),
      },
      oneOf: patches,
    },
    ({ patch: given, subresource }, reader, context: Context) => {
      const patch = readOneOf(reader, patches, undefined);
      return {
        type: "patch",
        target: targetNamed(given, context),
        patch,
        ...defined({ subresource }),
        detail: JSON.stringify(patch?.body),
      };
    },
  ),
  wait: shape(
    {
      fields: {
        wait: reference.optional("Waits for an object."),
        for: parsable((given) => compileCondition(conditionOf(given) ?? "true", "object")).optional(
          "`condition=Ready`, `create`, `delete`, or a CEL expression over `object`. Default: `create`.",
        ),
      },
    },
    ({ wait, for: given }, _, context: Context) => ({
      type: "wait",
      target: targetNamed(wait, context),
      ...defined({ condition: conditionOf(given ?? "create") }),
      detail: given && `for ${given}`,
    }),
  ),
  run: shape({ fields: { run: argv.optional("Runs a command, with an administrator's `KUBECONFIG`.") } }, ({ run = [] }) => ({
    type: "run",
    argv: run,
  })),
};

export const step = shape(
  { title: "Step", oneOf: types, fields: { name: text.optional("Shown in reports."), namespace } },
  (values, reader, context: Context): Step => {
    const namespace = values.namespace ?? context.namespace;
    const given: { type: string; detail?: string | undefined } = readOneOf(reader, types, { ...context, namespace }) ?? {
      type: "apply",
      ...noObjects,
    };
    const { detail = "", ...body } = given;
    const subject = [reader.read(body.type, "", (value) => value)].flat().map(describe);
    const title = `${body.type} ${subject.join(" ")} ${detail}`.replace(/\s+/g, " ").trim();
    return {
      ...body,
      namespace,
      title: values.name ?? (title.length > titleLengthMax ? `${title.slice(0, titleLengthMax)}...` : title),
    } as Step;
  },
);

function describe(entry: unknown): string {
  if (!isJSONObject(entry)) return String(entry);
  const { kind, metadata, chart } = entry as KubeObject & { chart?: string };
  return chart ?? `${kind}/${metadata?.name}`;
}

/** Translates the forms of `kubectl wait --for` to CEL. */
function conditionOf(given: string): string | undefined {
  if (given === "delete") return undefined;
  if (given === "create") return "true";
  const [, type, status = "true"] = /^condition=([\w./-]+)(?:=(\w+))?$/.exec(given.toLowerCase()) ?? [];
  if (type === undefined) return given;
  const isCurrent = "(!has(c.observedGeneration) || c.observedGeneration >= object.metadata.generation)";
  return `object.status.conditions.exists(c, c.type.lowerAscii() == "${type}" && c.status.lowerAscii() == "${status}" && ${isCurrent})`;
}
