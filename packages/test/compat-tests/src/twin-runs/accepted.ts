import type { Difference } from "./compare.js";

export interface Accepted {
  /** Matches the kind of a difference, as the report prints it. */
  readonly kind: RegExp;
  /** Words that occur in exactly one row of the table in docs/concepts/differences.md. */
  readonly row: string;
}

export const accepted: readonly Accepted[] = [
  // Lenj has its own descriptions of fields, in OpenAPI and in the columns of a Table.
  { kind: /^Table\.columnDefinitions\.description: differs/, row: "Discovery, OpenAPI and responses have" },
];

export const isAccepted = (difference: Difference): boolean => accepted.some(({ kind }) => kind.test(difference.kind));
