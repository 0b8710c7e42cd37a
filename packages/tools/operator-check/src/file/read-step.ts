// One step of a check file. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { compileCondition } from "@lenj/experiments/conditions";
import type { FieldReader } from "@lenj/experiments/file/field-reader";
import { readArgv, readNamespace, readReference } from "@lenj/experiments/file/read-values";
import { defined } from "@lenj/lab";
import type { Step, Target } from "../check.js";
import { targetOf } from "../testbed/objects.js";
import { readObjects, type Sources } from "./read-objects.js";

const titleLengthMax = 100;

export function readStep(reader: FieldReader, defaultNamespace: string, sources: Sources): Step {
  const type = reader.kind(["apply", "delete", "patch", "wait", "run"]);
  const namespace = readNamespace(reader) ?? defaultNamespace;
  const name = reader.text("name");
  if (type === undefined) return { type: "apply", objects: [], title: "", namespace };
  const value = reader.read(type, "", (given) => given);
  const common = (detail = ""): Pick<Step, "title" | "namespace"> => {
    const title = `${type} ${[value].flat().map(describe).join(" ")} ${detail}`.replace(/\s+/g, " ").trim();
    return { title: name ?? (title.length > titleLengthMax ? `${title.slice(0, titleLengthMax)}...` : title), namespace };
  };
  const objects = (): KubeObject[] => [value].flat().flatMap((entry) => readObjects(reader, [type], entry, namespace, sources));
  const target = (): Target => {
    const [kind = "", name = ""] = readReference(reader, type)?.split("/") ?? [];
    return { kind, name, namespace };
  };
  switch (type) {
    case "apply":
      return { type, objects: objects(), ...common() };
    case "delete": {
      const isReference = typeof value === "string" && !/\.(ya?ml|json)$/i.test(value) && !sources.exists(value);
      return { type, targets: isReference ? [target()] : objects().map((object) => targetOf(object, namespace)), ...common() };
    }
    case "patch": {
      const format = reader.kind(["merge", "json"]) ?? "merge";
      const [expected, isValid] = format === "json" ? ["a list of JSON Patch operations", Array.isArray] : ["a mapping", isJSONObject];
      const body = reader.read(format, expected, (given) => (isValid(given) ? given : undefined));
      const subresource = reader.oneOf("subresource", ["status", "scale"]);
      return { type, target: target(), patch: { type: format, body }, ...defined({ subresource }), ...common(JSON.stringify(body)) };
    }
    case "wait": {
      const text = reader.parsable("for", (given) => compileCondition(conditionOf(given) ?? "true", "object"));
      return { type, target: target(), ...defined({ condition: conditionOf(text ?? "create") }), ...common(text && `for ${text}`) };
    }
    case "run":
      return { type, argv: readArgv(reader, type) ?? [], ...common() };
  }
}

function describe(entry: unknown): string {
  if (!isJSONObject(entry)) return String(entry);
  const { kind, metadata, chart } = entry as KubeObject & { chart?: string };
  return chart ?? `${kind}/${metadata?.name}`;
}

/** Translates the forms of `kubectl wait --for` to CEL. */
function conditionOf(text: string): string | undefined {
  if (text === "delete") return undefined;
  if (text === "create") return "true";
  const [, type, status = "true"] = /^condition=([\w./-]+)(?:=(\w+))?$/.exec(text.toLowerCase()) ?? [];
  if (type === undefined) return text;
  const isCurrent = "(!has(c.observedGeneration) || c.observedGeneration >= object.metadata.generation)";
  return `object.status.conditions.exists(c, c.type.lowerAscii() == "${type}" && c.status.lowerAscii() == "${status}" && ${isCurrent})`;
}
