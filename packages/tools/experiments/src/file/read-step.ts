// Reads the user's steps, and when a step or fault begins. Pure.
import { defined } from "@lenj/lab";
import type { Action, Command, Trigger } from "../experiment.js";
import type { FieldReader } from "./field-reader.js";
import { readCheck } from "./read-check.js";
import { readCommand, readNamespace, readReference } from "./read-values.js";

const timeoutMsDefault = 120_000;
const nameLengthMax = 50;

export function readTrigger(reader: FieldReader, namespace: string, durationMs: number): Trigger {
  const atMs = reader.duration("at", 0) ?? 0;
  const when = reader.mapping("when", (nested) => readCheck(nested, namespace));
  if (atMs > durationMs) reader.report(["at"], "must lie within the run's duration");
  if (when === undefined) reader.required("at", undefined);
  if (when === undefined && reader.has("within")) reader.report(["within"], "needs `when`");
  return defined({ atMs, when, withinMs: reader.duration("within") });
}

export function readAction(reader: FieldReader, defaultNamespace: string): Action {
  const type = reader.kind(["apply", "rollout", "scale", "drain", "run"]);
  const namespace = readNamespace(reader) ?? defaultNamespace;
  const timeoutMs = reader.duration("timeout") ?? timeoutMsDefault;
  const given = reader.text("name");
  const common = (subject: string): Pick<Action, "name" | "namespace" | "timeoutMs"> => ({
    name: given ?? `${type} ${subject}`,
    namespace,
    timeoutMs,
  });
  switch (type) {
    case "rollout": {
      const workload = readReference(reader, type) ?? "";
      return {
        type,
        workload,
        ...defined({ image: reader.matching("image", "IMAGE or CONTAINER=IMAGE", /^\w\S*$/) }),
        ...common(workload),
      };
    }
    case "scale": {
      const workload = readReference(reader, type) ?? "";
      const replicas = reader.required("replicas", reader.count("replicas", 0, 2 ** 31 - 1)) ?? 0;
      return { type, workload, replicas, ...common(`${workload} to ${replicas}`) };
    }
    case "drain": {
      const node = reader.matching(type, "the name of a node", /^[a-z0-9][a-z0-9.-]*$/) ?? "";
      return { type, node, ...common(node) };
    }
    case "run": {
      const command = readCommand(reader, namespace);
      return { type, ...command, ...common(summaryOf(command)) };
    }
    default: {
      const file = reader.text("apply") ?? "";
      return { type: "apply", file, ...common(file) };
    }
  }
}

function summaryOf({ argv }: Command): string {
  const text = argv
    .join(" ")
    .replace(/^sh -c /, "")
    .replace(/\s+/g, " ")
    .trim();
  return text.length > nameLengthMax ? `${text.slice(0, nameLengthMax)}...` : text;
}
