// The declarations of Lenj's file formats (packages/tools/experiments/src/file/format/shape.ts), from the built checkout.
import { pathToFileURL } from "node:url";
import { inPackages } from "../checkout.js";
import { loadCLI } from "./command-lines.js";

export interface Field {
  readonly help: string;
  readonly expected?: string;
  readonly shape?: Format;
  readonly isList?: boolean;
  readonly isRequired?: boolean;
  readonly default?: unknown;
}

export interface Format {
  readonly title?: string;
  readonly fields?: Readonly<Record<string, Field>>;
  readonly includes?: readonly Format[];
  readonly oneOf?: Readonly<Record<string, Format>>;
}

export const load = async <T>(path: string): Promise<T> => (await import(pathToFileURL(inPackages(path)).href)) as T;

export async function loadFormats(): Promise<Record<"lab" | "experiment" | "check" | "lesson", Format>> {
  const schema = await load<{ formatsOf(program: object): Record<"lab" | "experiment" | "check", Format> }>("cli/dist/actions/schema.js");
  const course = await load<{ lessonCheckFormat: Format }>("course/dist/file/read-checks.js");
  return { ...schema.formatsOf(await loadCLI()), lesson: course.lessonCheckFormat };
}

/** Paths such as "load.requests.port". */
export const keysOf = ({ fields = {}, includes = [], oneOf = {} }: Format): string[] => [
  ...Object.entries(fields).flatMap(([name, { shape }]) => [name, ...keysOf(shape ?? {}).map((below) => `${name}.${below}`)]),
  ...[...includes, ...Object.values(oneOf)].flatMap(keysOf),
];
