import type { Difference } from "./compare.js";

export interface Accepted {
  /** Matches the kind of a difference, as the report prints it. */
  readonly kind: RegExp;
  /** Words that occur in exactly one row of the table in docs/concepts/differences.md. */
  readonly row: string;
  /** Only against releases before this one. */
  readonly before?: string;
}

export const accepted: readonly Accepted[] = [
  // Lenj has its own descriptions of fields, in OpenAPI and in the columns of a Table.
  { kind: /^Table\.columnDefinitions\.description: differs/, row: "Discovery, OpenAPI and responses have" },
  // Such as a change to ExternalName of a Service that was created through its status, and so has no cluster IP.
  { kind: /^response (PUT|PATCH) \*\.code: 0 upstream/, row: "panics" },
  // The causes of an older release's rejections are worded, and its custom resources decoded, as in 1.36.
  { kind: /^Status Invalid\.details\.causes reworded\./, row: "Discovery, OpenAPI and responses have", before: "1.36" },
  { kind: /^audit object\.metadata\.creationTimestamp: only upstream/, row: "Discovery, OpenAPI and responses have", before: "1.34" },
];

/** What is masked before the comparison although upstream repeats it, and the row that allows that. */
export const masked: Readonly<Record<string, string>> = {
  "withoutGoValues in normalize.ts": "They quote objects as the API shows them",
  "idleFieldWarning in normalize.ts": "Creating an object that no controller acts on",
  "auditHeadersOf in audit-log.ts": "A patch that is not JSON",
};

export const isAccepted = (difference: Difference, release: string): boolean =>
  accepted.some(({ kind, before }) => (before === undefined || release < before) && kind.test(difference.kind));
