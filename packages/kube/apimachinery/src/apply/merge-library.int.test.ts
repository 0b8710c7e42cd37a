// Random writes to a small type, by us and by the merge library that upstream's api-server uses (../../merge-library): the same objects, the
// same owners, the same conflicts.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { compareStrings, equalJSON, SeededRandom } from "@lenj/base";
import { itNeeding } from "@lenj/base/testing";
import type { JSONObject, JSONValue } from "../meta/json.js";
import { checkType } from "./check.js";
import { pathsOf } from "./field-set.js";
import type { Owner } from "./owners.js";
import { ApplyConflicts, apply, ownersAfterUpdate } from "./ownership.js";
import { freeShape, type ListKey, type ListShape, type MapShape, type Shape, scalars } from "./shape.js";
import { isTypeMismatch, type Typed } from "./values.js";

const seed = Number(process.env["SEED"] ?? 1);
const caseCount = Number(process.env["CASES"] ?? 2_000);
const { string: text, number: count } = scalars;

const map = (fields: Readonly<Record<string, Shape>>, about: Partial<MapShape> = {}): MapShape => ({
  kind: "map",
  atomic: false,
  declared: (name) => (Object.hasOwn(fields, name) ? fields[name] : undefined),
  others: undefined,
  ...about,
});
const list = (relation: ListShape["relation"], items: Shape, ...keys: ListKey[]): ListShape => ({ kind: "list", relation, keys, items });

const part = map({
  name: text,
  port: count,
  a: text,
  inner: map({ x: text, y: text }),
  tags: list("set", text),
});
const shape = map({
  size: count,
  tags: list("set", text),
  plain: list("atomic", text),
  color: map({ r: text, g: text }, { atomic: true }),
  labels: map({}, { others: text }),
  parts: list("map", part, { name: "name", default: undefined }, { name: "port", default: 80 }),
  any: freeShape,
  inner: map({ x: text, y: map({ z: text }) }),
});

/** The same, as the library reads it. */
const schema = {
  types: [
    {
      name: "object",
      map: {
        fields: [
          { name: "size", type: { scalar: "numeric" } },
          { name: "tags", type: { list: { elementType: { scalar: "string" }, elementRelationship: "associative" } } },
          { name: "plain", type: { list: { elementType: { scalar: "string" }, elementRelationship: "atomic" } } },
          {
            name: "color",
            type: { map: { fields: ["r", "g"].map((name) => ({ name, type: { scalar: "string" } })), elementRelationship: "atomic" } },
          },
          { name: "labels", type: { map: { elementType: { scalar: "string" } } } },
          {
            name: "parts",
            type: { list: { elementType: { namedType: "part" }, elementRelationship: "associative", keys: ["name", "port"] } },
          },
          { name: "any", type: { namedType: "free" } },
          {
            name: "inner",
            type: {
              map: {
                fields: [
                  { name: "x", type: { scalar: "string" } },
                  { name: "y", type: { map: { fields: [{ name: "z", type: { scalar: "string" } }] } } },
                ],
              },
            },
          },
        ],
      },
    },
    {
      name: "part",
      map: {
        fields: [
          { name: "name", type: { scalar: "string" } },
          { name: "port", type: { scalar: "numeric" }, default: 80 },
          { name: "a", type: { scalar: "string" } },
          { name: "inner", type: { map: { fields: ["x", "y"].map((name) => ({ name, type: { scalar: "string" } })) } } },
          { name: "tags", type: { list: { elementType: { scalar: "string" }, elementRelationship: "associative" } } },
        ],
      },
    },
    {
      name: "free",
      scalar: "untyped",
      list: { elementType: { namedType: "free" }, elementRelationship: "atomic" },
      map: { elementType: { namedType: "free" }, elementRelationship: "separable" },
    },
  ],
};

interface Step {
  readonly manager: string;
  readonly apply: boolean;
  readonly force: boolean;
  readonly object: JSONObject;
}

interface Outcome {
  readonly error?: true;
  readonly conflicts?: readonly string[];
  readonly object?: JSONValue;
  readonly owners?: Readonly<Record<string, unknown>>;
}

/** Values from a small world, so that writers meet. */
class Writers {
  constructor(readonly random: SeededRandom) {}

  steps(): Step[] {
    return Array.from({ length: 2 + this.random.below(5) }, () => {
      const isApply = this.random.below(3) > 0;
      return {
        manager: `${isApply ? "apply" : "update"}-${this.#one(["a", "b", "c"])}`,
        apply: isApply,
        force: this.random.below(3) === 0,
        object: this.#value(shape, 0) as JSONObject,
      };
    });
  }

  #one<T>(values: readonly T[]): T {
    return values[this.random.below(values.length)] as T;
  }

  #some<T>(values: readonly T[]): T[] {
    return values.filter(() => this.random.below(2) === 0);
  }

  #value(of: Shape, depth: number): JSONValue {
    if (depth > 0 && this.random.below(20) === 0) return null;
    if (of.kind === "scalar") return of.accepts === "number" ? this.#one([1, 2, 80]) : this.#one(["x", "y", ""]);
    if (of.kind === "free") return this.#free(depth);
    if (of.kind === "list") {
      if (of.relation !== "map") return this.#shuffled(this.#some(this.#repeated(["x", "y", "z", "w"])));
      const names = this.#repeated(["1", "2", "3"]);
      const keys = this.#shuffled(
        this.#some(
          names.flatMap((name) => [
            { name, ...this.#one([{}, {}, { port: 80 }]) },
            { name, port: 81 },
          ]),
        ),
      );
      return keys.map((key) => ({ ...this.#map(["a", "inner", "tags"], part, depth), ...key }));
    }
    return this.#map(of.others === undefined ? fieldsOf(of) : ["k", "l", "m"], of, depth);
  }

  #map(names: readonly string[], of: MapShape, depth: number): JSONObject {
    return Object.fromEntries(this.#some(names).map((name) => [name, this.#value(of.declared(name) ?? (of.others as Shape), depth + 1)]));
  }

  #free(depth: number): JSONValue {
    const what = this.random.below(depth > 3 ? 2 : 4);
    if (what < 2) return this.#one(["x", 1]);
    if (what === 2) return this.#some(["x", "y"]);
    return Object.fromEntries(this.#some(["p", "q"]).map((name) => [name, this.#free(depth + 1)]));
  }

  /** Elements may be there twice in what is not applied. */
  #repeated<T>(values: readonly T[]): readonly T[] {
    return this.random.below(6) === 0 ? [...values, ...values] : values;
  }

  #shuffled<T>(values: T[]): T[] {
    return values
      .map((value) => [this.random.below(1_000), value] as const)
      .sort(([a], [b]) => a - b)
      .map(([, value]) => value);
  }
}

const fieldNames = ["size", "tags", "plain", "color", "labels", "parts", "any", "inner", "x", "y", "z", "r", "g", "name", "port", "a"];
const fieldsOf = (of: MapShape): string[] => fieldNames.filter((name) => of.declared(name) !== undefined);

function ours(steps: readonly Step[]): Outcome[] {
  const versions = { convert: (object: Typed) => object };
  let live: Typed = { shape, value: {} };
  let owners = new Map<string, Owner>();
  return steps.map((step) => {
    const next: Typed = { shape, value: step.object };
    const writer = { manager: step.manager, operation: step.apply ? "Apply" : "Update", apiVersion: "v1", subresource: "" } as const;
    try {
      if (step.apply) {
        checkType(next);
        ({ object: live, owners } = apply(owners, live, next, { versions, writer, now: () => "", force: step.force }));
      } else {
        owners = ownersAfterUpdate(owners, { old: live, next, versions, writer, now: () => "" });
        live = next;
      }
    } catch (error) {
      if (isTypeMismatch(error)) return { error: true };
      if (!(error instanceof ApplyConflicts)) throw error;
      return {
        conflicts: error.conflicts
          .flatMap(({ owner, fields }) => pathsOf(fields).map((path) => `${owner.manager} ${path}`))
          .sort(compareStrings),
      };
    }
    return { object: live.value, owners: Object.fromEntries([...owners.values()].map(({ manager, fields }) => [manager, fields])) };
  });
}

/** What Go leaves out of its answers is empty. */
const full = (outcome: Outcome): Outcome => (outcome.error || outcome.conflicts ? outcome : { object: {}, owners: {}, ...outcome });

itNeeding(
  ["go", "downloads"],
  "does what upstream's merge library does",
  () => {
    const folder = mkdtempSync(join(tmpdir(), "lenj-merge-library-"));
    try {
      const built = spawnSync("go", ["build", "-o", `${folder}/library`, "."], {
        cwd: fileURLToPath(new URL("../../merge-library", import.meta.url)),
        encoding: "utf8",
      });
      expect([
        built.status,
        built.stderr
          .split("\n")
          .filter((line) => !line.startsWith("go: downloading"))
          .join("\n"),
      ]).toEqual([0, ""]);
      const writers = new Writers(new SeededRandom(seed));
      const cases = Array.from({ length: caseCount }, () => writers.steps());
      const input = [schema, ...cases.map((steps) => ({ steps }))].map((line) => JSON.stringify(line)).join("\n");
      const { stdout, stderr } = spawnSync(`${folder}/library`, { input, encoding: "utf8", maxBuffer: 1 << 30 });
      expect(stderr).toBe("");
      const answers = stdout.trim().split("\n");
      expect(answers).toHaveLength(caseCount);
      const seen = { errors: 0, conflicts: 0, objects: 0 };
      for (const [position, steps] of cases.entries()) {
        const theirs = (JSON.parse(answers[position] as string) as Outcome[]).map(full);
        for (const { error, conflicts } of theirs) seen[error ? "errors" : conflicts ? "conflicts" : "objects"] += 1;
        const mine = JSON.parse(JSON.stringify(ours(steps))) as Outcome[];
        if (!equalJSON(mine as never, theirs as never)) expect({ steps, outcomes: mine }).toEqual({ steps, outcomes: theirs });
      }
      // Each of them happens often enough to say something.
      expect(Math.min(...Object.values(seen))).toBeGreaterThan(caseCount / 20);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
  120_000,
);
