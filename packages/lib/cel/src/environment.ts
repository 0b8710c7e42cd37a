// The names that an expression can use: variables, types and functions.
import { getOrInsert } from "@lenj/base";
import { conversions } from "./library/conversions.js";
import { listFunctions } from "./library/lists.js";
import { networkFunctions } from "./library/network.js";
import { operators } from "./library/operators.js";
import { optionalFunctions } from "./library/optionals.js";
import { textFunctions } from "./library/strings.js";
import { timeFunctions } from "./library/time.js";
import type { Overload } from "./overload.js";
import { type CelType, typeNames } from "./types.js";

export interface Environment {
  readonly variables: ReadonlyMap<string, CelType>;
  readonly hasBindings: boolean;
  /** The types that expressions can name or construct. */
  typeNamed(name: string): CelType | undefined;
  overloads(name: string): readonly Overload[] | undefined;
}

/** Overloads by function name. Build a library once and share it between environments. */
export type Library = ReadonlyMap<string, readonly Overload[]>;

/** The standard functions, and `extensions`. */
export function createLibrary(extensions: readonly Overload[] = []): Library {
  const library = new Map<string, Overload[]>();
  const standard = [operators, conversions, textFunctions, listFunctions, timeFunctions, optionalFunctions, networkFunctions];
  for (const overload of [...standard.flat(), ...extensions]) {
    getOrInsert(library, overload.name, () => []).push(overload);
  }
  return library;
}

export interface EnvironmentOptions {
  readonly variables: Readonly<Record<string, CelType>>;
  /** Object types that expressions can construct. */
  readonly types?: readonly CelType[];
  /** Whether there is the macro `cel.bind(name, value, body)`. */
  readonly hasBindings?: boolean;
  /** Like `types`, for an open-ended set of names. */
  readonly typeNamed?: (name: string) => CelType | undefined;
}

export function createEnvironment(
  library: Library,
  { variables, types = [], typeNamed, hasBindings = false }: EnvironmentOptions,
): Environment {
  const own = new Map(types.map((type) => [type.name, type]));
  return {
    variables: new Map(Object.entries(variables)),
    hasBindings,
    typeNamed: (name) => own.get(name) ?? typeNames.get(name) ?? typeNamed?.(name),
    overloads: (name) => library.get(name),
  };
}
