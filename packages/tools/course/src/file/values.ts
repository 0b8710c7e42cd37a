// The values that a seed chooses, and their substitution for {{name}}.
import { isJSONObject } from "@lenj/apimachinery";
import { SeededRandom } from "@lenj/base";
import { FieldReader } from "@lenj/experiments/file/format/field-reader";
import { suggest } from "@lenj/lab";
import type { Details, UnitFile } from "../unit.js";
import { UnitError } from "./blocks.js";
import { readYAMLSection } from "./yaml-section.js";

type Entry = readonly [name: string, value: string];

const choicesMax = 1000;
/** These belong to kubectl's Go templates. */
const templateKeywords = ["end", "else"];

export function chooseValues(file: UnitFile, section: Details, seed: number): Entry[] {
  const random = new SeededRandom(seed);
  return readYAMLSection(file, section, "values", (root, problems) => {
    const { values } = root as { values: unknown };
    const reader = new FieldReader(values, ["values"], problems);
    return Object.keys(isJSONObject(values) ? values : {}).flatMap((name) => {
      const choices = reader.read(name, `a list of 1 to ${choicesMax} one-line values, or of mappings with the same keys`, (list) =>
        readChoices(name, list),
      );
      return reader.required(name, choices?.[random.below(choices.length)]) ?? [];
    });
  });
}

function readChoices(name: string, list: unknown): Entry[][] | undefined {
  if (!Array.isArray(list) || list.length > choicesMax) return undefined;
  const choices = list.map((choice: unknown): [string, unknown][] =>
    isJSONObject(choice) ? Object.entries(choice).map(([key, value]) => [`${name}.${key}`, value]) : [[name, choice]],
  );
  const shapes = new Set(choices.map((entries) => String(entries.map(([key]) => key).sort())));
  if (shapes.size !== 1 || choices.flat().some(([, value]) => typeof value === "object" || String(value).includes("\n"))) return undefined;
  return choices.map((entries) => entries.map(([key, value]) => [key, String(value)]));
}

export function fillValues(file: UnitFile, values: ReadonlyMap<string, string>): UnitFile {
  const text = file.text.replace(/\{\{ *([A-Za-z][\w.-]*) *\}\}/g, (whole, name: string, offset: number) => {
    if (values.has(name) || templateKeywords.includes(name)) return values.get(name) ?? whole;
    const line = file.text.slice(0, offset).split("\n").length;
    throw new UnitError(file, line, `unknown value "${name}".${suggest(name, values.keys()) || " Declare it under Values."}`);
  });
  return { path: file.path, text };
}
