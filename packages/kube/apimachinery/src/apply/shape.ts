// What server-side apply knows of a type: which parts of a value have owners of their own.
//
// Free values (any JSON) take their shape from what is in them: every field of an object has an owner, a list has one as a whole.
// Source: sigs.k8s.io/structured-merge-diff schema/elements.go.
export type Shape = ScalarShape | ListShape | MapShape | FreeShape;

export interface ScalarShape {
  readonly kind: "scalar";
  readonly accepts: "string" | "number" | "boolean" | "any";
}

export interface ListShape {
  readonly kind: "list";
  /** One owner for the whole; elements are their own names; elements are named by their keys. */
  readonly relation: "atomic" | "set" | "map";
  /** In order of name. */
  readonly keys: readonly ListKey[];
  readonly items: Shape;
}

export interface ListKey {
  readonly name: string;
  /** Stands for the field where an element leaves it out. */
  readonly default: unknown;
}

export interface MapShape {
  readonly kind: "map";
  /** One owner for the whole. */
  readonly atomic: boolean;
  /** Shape of a declared field. */
  declared(name: string): Shape | undefined;
  /** Shape of what is not declared; undefined where nothing else may be. */
  readonly others: Shape | undefined;
}

export interface FreeShape {
  readonly kind: "free";
  readonly atomic: boolean;
}

export const freeShape: FreeShape = { kind: "free", atomic: false };
export const freeAtomicShape: FreeShape = { kind: "free", atomic: true };

export const scalars = {
  string: { kind: "scalar", accepts: "string" },
  number: { kind: "scalar", accepts: "number" },
  boolean: { kind: "scalar", accepts: "boolean" },
  any: { kind: "scalar", accepts: "any" },
} as const satisfies Record<string, ScalarShape>;
