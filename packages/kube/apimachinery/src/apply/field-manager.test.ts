// Applying configurations of a small custom type: what merges, what goes, what has one owner.
import fc from "fast-check";
import type { KubernetesObject } from "../meta/object.js";
import { customShape } from "./custom-shape.js";
import { type ApplyEndpoint, applyConfiguration, trackUpdate } from "./field-manager.js";
import { freeShape } from "./shape.js";
import type { Typed } from "./values.js";

const text = { type: "string" } as const;
const shape = customShape(
  {
    properties: {
      spec: {
        type: "object",
        properties: {
          size: { type: "integer" },
          tags: { type: "array", "x-kubernetes-list-type": "set", items: text },
          plain: { type: "array", items: text },
          color: { type: "object", "x-kubernetes-map-type": "atomic", properties: { r: text, g: text } },
          labels: { type: "object", additionalProperties: text },
          parts: {
            type: "array",
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["name"],
            items: { type: "object", properties: { name: text, a: text, b: text } },
          },
          any: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
        },
      },
    },
  },
  freeShape,
);

const apiVersion = "example.com/v1";
const blank: KubernetesObject = { apiVersion, kind: "Widget" };
const endpoint: ApplyEndpoint = {
  apiVersion,
  subresource: "",
  shape,
  blank,
  versions: { convert: (object: Typed) => object },
};
const time = "2026-01-01T00:00:00Z";

type Widget = KubernetesObject & { spec?: Record<string, unknown> };
const widget = (spec: object): Widget => ({ ...blank, metadata: { name: "x" }, spec: spec as Record<string, unknown> });
const apply = (live: Widget | undefined, manager: string, spec: object, force = false): Widget =>
  applyConfiguration(endpoint, live, widget(spec), { manager, now: () => time, force }).object;
const applyAll = (...steps: [manager: string, spec: object][]): unknown => {
  let live: Widget | undefined;
  for (const [manager, spec] of steps) live = apply(live, manager, spec);
  return live?.spec;
};

describe("applyConfiguration()", () => {
  it("merges list maps by key in the order of the configuration, and sets by value", () => {
    expect(
      applyAll(
        ["a", { parts: [{ name: "1", a: "x" }, { name: "2" }, { name: "3" }], tags: ["x", "y"] }],
        ["b", { parts: [{ name: "3" }, { name: "4" }, { name: "1", b: "y" }], tags: ["z", "x"] }],
      ),
    ).toEqual({ parts: [{ name: "2" }, { name: "3" }, { name: "4" }, { name: "1", a: "x", b: "y" }], tags: ["z", "x", "y"] });
  });

  it("takes plain lists and atomic maps as a whole", () => {
    const live = apply(undefined, "a", { plain: ["1", "2"], color: { r: "1" } });
    expect(() => apply(live, "b", { plain: ["1"], color: { g: "2" } })).toThrow(
      'Apply failed with 2 conflicts: conflicts with "a":\n- .spec.color\n- .spec.plain',
    );
    expect(apply(live, "b", { plain: ["1"], color: { g: "2" } }, true).spec).toEqual({ plain: ["1"], color: { g: "2" } });
  });

  it("leaves an element whose parts others own without what its applier no longer names", () => {
    expect(
      applyAll(
        ["a", { parts: [{ name: "1", a: "x" }] }],
        ["b", { parts: [{ name: "1", b: "y" }] }],
        ["a", { parts: [] }],
        ["a", { size: 1 }],
      ),
    ).toEqual({ parts: [{ name: "1", b: "y" }], size: 1 });
  });

  it("says where a configuration does not fit", () => {
    const wrong: [object, string][] = [
      [{ size: "1" }, ".spec.size: expected numeric (int or float), got string"],
      [{ tags: ["a", "a"] }, '.spec.tags: duplicate entries for key [="a"]'],
      [
        { parts: [{ a: "x" }] },
        '.spec.parts: element 0: associative list with keys has an element that omits all key fields ["name"] (and',
      ],
      [{ parts: {} }, ".spec.parts: expected list, got &{map[]}"],
      [{ other: 1 }, ".spec.other: field not declared in schema"],
      [{ labels: { a: true } }, ".spec.labels.a: expected string, got &value.valueUnstructured{Value:true}"],
    ];
    for (const [spec, message] of wrong) expect(() => apply(undefined, "a", spec)).toThrow(message);
  });

  it("takes names that every object of the language has as names", () => {
    const spec = JSON.parse('{"labels": {"constructor": "1", "__proto__": "2"}}') as object;
    const { spec: applied } = apply(apply(undefined, "a", spec), "a", { labels: { toString: "3" } });
    expect(JSON.stringify(applied)).toBe('{"labels":{"toString":"3"}}');
  });

  const word = fc.constantFrom("a", "b", "c");
  // Nothing empty: an object in normal form has no such thing.
  const spec = fc.record(
    {
      size: fc.nat(2),
      tags: fc.uniqueArray(word, { minLength: 1 }),
      plain: fc.array(word, { minLength: 1, maxLength: 2 }),
      labels: fc.dictionary(word, word, { minKeys: 1 }),
      parts: fc.uniqueArray(fc.record({ name: word, a: word, b: word }, { requiredKeys: ["name"] }), {
        minLength: 1,
        selector: ({ name }) => name,
      }),
    },
    { requiredKeys: [] },
  );

  it("ends in the same object however often it is repeated", () => {
    fc.assert(
      fc.property(spec, spec, spec, (first, second, third) => {
        const live = apply(apply(apply(undefined, "a", first), "b", second, true), "a", third, true);
        expect(apply(live, "a", third)).toEqual(live);
      }),
      { seed: 2, numRuns: 200 },
    );
  });

  it("leaves nothing of an applier that names nothing, unless others name it", () => {
    fc.assert(
      fc.property(spec, spec, (first, second) => {
        const withdrawn = apply(apply(apply(undefined, "a", first), "b", second, true), "a", {}, true);
        const ownedByB = ({ metadata }: Widget): unknown => metadata?.managedFields?.find(({ manager }) => manager === "b")?.fieldsV1;
        expect(ownedByB(withdrawn)).toEqual(ownedByB(apply(undefined, "b", second)));
      }),
      { seed: 3, numRuns: 200 },
    );
  });
});

describe("trackUpdate()", () => {
  it("moves what changed to the writer, and forgets what is gone", () => {
    const live = apply(undefined, "a", { size: 1, labels: { x: "1", y: "1" } });
    const next: Widget = { ...live, spec: { size: 2, labels: { x: "1" } } };
    const entries = trackUpdate(endpoint, { old: live, next }, { manager: "b", now: () => time });
    expect(entries.map(({ manager, fieldsV1 }) => [manager, fieldsV1])).toEqual([
      ["a", { "f:spec": { "f:labels": { "f:x": {} } } }],
      ["b", { "f:spec": { "f:size": {} } }],
    ]);
  });

  it("gives the whole to who owned parts of what has one owner today", () => {
    const entry = {
      manager: "a",
      operation: "Apply",
      apiVersion,
      fieldsType: "FieldsV1",
      fieldsV1: { "f:spec": { "f:color": { "f:r": {} } } },
    };
    const live: Widget = { ...widget({ color: { r: "1" } }), metadata: { name: "x", managedFields: [entry] } };
    const next: Widget = { ...live, spec: { color: { r: "1" }, size: 1 } };
    const [updated] = trackUpdate(endpoint, { old: live, next }, { manager: "b", now: () => time });
    expect(updated?.fieldsV1).toEqual({ "f:spec": { "f:color": {} } });
  });
});
