// The entries of a Check section.
import { FieldReader } from "@lenj/experiments/file/field-reader";
import { compileCondition, workloadConditions } from "../conditions.js";
import type { Check, Details, UnitFile } from "../unit.js";
import { readYAMLSection } from "./yaml-section.js";

const checksMax = 50;
const replicasMax = 10_000;

export function readChecks(file: UnitFile, section: Details): Check[] {
  return readYAMLSection(file, section, "check", (root, problems) => {
    const reader = new FieldReader(root, [], problems);
    const checks = reader.mappings("check", checksMax, readCheck);
    if (checks.length === 0 && problems.length === 0) reader.report(["check"], "needs at least one entry");
    return checks.filter((check) => check !== undefined);
  });
}

function readCheck(reader: FieldReader): Check | undefined {
  const text = (name: string): string => reader.required(name, reader.text(name)) ?? "";
  const words = (value = ""): string[] => value.trim().split(/\s+/);
  const output = (): string =>
    reader.required("output", reader.matching("output", "a string with some text to match", /[^\s\u2026]/)) ?? "";
  const message = text("message");
  const type = reader.kind(["workload", "get", "absent", "lab", "can", "cannot", "exec", "logs"]);
  switch (type) {
    case "workload": {
      const kinds = Object.keys(workloadConditions);
      const object = reader.matching(type, `KIND/NAME with one of ${kinds.join(", ")}`, new RegExp(`^(${kinds.join("|")})/[a-z\\d.-]+$`));
      return { type, message, object: object ?? "", replicas: reader.count("replicas", 1, replicasMax) ?? 1 };
    }
    case "get": {
      const expression = reader.parsable("expect", (source) => compileCondition(source, ["object", "objects"]));
      return { type, message, args: words(text(type)), expression: expression ?? "true" };
    }
    case "absent":
      return { type, message, args: words(reader.matching(type, "KIND/NAME", /^[\w.]+\/\S/)) };
    case "lab":
      return { type, message, expression: reader.parsable(type, (source) => compileCondition(source, ["lab"])) ?? "" };
    case "can":
    case "cannot":
      return { type: "access", message, args: words(text(type)), user: text("as"), isAllowed: type === "can" };
    case "exec":
      return { type, message, args: words(text(type)), command: text("command"), output: output() };
    case "logs":
      return { type, message, args: words(text(type)), output: output() };
    default:
      return undefined;
  }
}
