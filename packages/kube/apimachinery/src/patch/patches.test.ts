import fc from "fast-check";
import type { JSONObject, JSONValue } from "../meta/json.js";
import { applyJSONPatch } from "./json-patch.js";
import { applyMergePatch } from "./merge-patch.js";
import { PatchError, patchErrorToStatus } from "./patch-error.js";
import { applyStrategicMergePatch, type PatchField, type PatchSchema } from "./strategic-merge-patch.js";

const field = (strategies: PatchField["strategies"], mergeKey?: string, child?: PatchSchema): PatchField => ({
  strategies,
  mergeKey,
  child,
});
const schemaOf = (fields: Record<string, PatchField>): PatchSchema => ({ field: (name) => fields[name] });

const container = schemaOf({ env: field(["merge"], "name", schemaOf({})), ports: field(["merge"], "containerPort", schemaOf({})) });
const deployment = schemaOf({
  metadata: field([], undefined, schemaOf({ finalizers: field(["merge"]) })),
  spec: field(
    [],
    undefined,
    schemaOf({
      containers: field(["merge"], "name", container),
      strategy: field(["retainKeys"], undefined, schemaOf({})),
      args: field([]),
      selector: field(["replace"], undefined, schemaOf({})),
    }),
  ),
});

const apply = (original: JSONObject, patch: JSONObject): JSONObject => applyStrategicMergePatch(original, patch, deployment);

describe("applyStrategicMergePatch()", () => {
  const live: JSONObject = {
    spec: {
      containers: [
        { name: "a", image: "a:1", env: [{ name: "X", value: "1" }] },
        { name: "b", image: "b:1" },
      ],
      args: ["1", "2"],
    },
  };

  it("merges list items by key and replaces other lists", () => {
    expect(apply(live, { spec: { containers: [{ name: "b", image: "b:2" }], args: ["3"] } })).toEqual({
      spec: {
        containers: [
          { name: "a", image: "a:1", env: [{ name: "X", value: "1" }] },
          { name: "b", image: "b:2" },
        ],
        args: ["3"],
      },
    });
  });

  it("deletes and replaces items, and puts new ones first", () => {
    expect(
      apply(live, {
        spec: {
          containers: [
            { name: "a", $patch: "delete" },
            { name: "c", image: "c:1" },
          ],
        },
      }),
    ).toEqual({
      spec: {
        containers: [
          { name: "c", image: "c:1" },
          { name: "b", image: "b:1" },
        ],
        args: ["1", "2"],
      },
    });
    expect(apply(live, { spec: { containers: [{ $patch: "replace" }, { name: "z" }] } })).toEqual({
      spec: { containers: [{ name: "z" }], args: ["1", "2"] },
    });
  });

  it("orders items as $setElementOrder says, keeping unnamed ones in place", () => {
    const patched = apply(live, {
      spec: { "$setElementOrder/containers": [{ name: "b" }, { name: "c" }], containers: [{ name: "c", image: "c:1" }] },
    });
    expect(((patched["spec"] as JSONObject)["containers"] as JSONObject[]).map((item) => item["name"])).toEqual(["a", "b", "c"]);
    const swapped = apply(live, { spec: { "$setElementOrder/containers": [{ name: "b" }, { name: "a" }] } });
    expect(((swapped["spec"] as JSONObject)["containers"] as JSONObject[]).map((item) => item["name"])).toEqual(["b", "a"]);
  });

  it("refuses items that the order list does not name", () => {
    expect(() => apply(live, { spec: { "$setElementOrder/containers": [{ name: "a" }], containers: [{ name: "c" }] } })).toThrow(
      "doesn't match $setElementOrder list",
    );
  });

  it("clears union members that $retainKeys leaves out", () => {
    const rolling: JSONObject = { spec: { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1 } } } };
    expect(apply(rolling, { spec: { strategy: { $retainKeys: ["type"], type: "Recreate" } } })).toEqual({
      spec: { strategy: { type: "Recreate" } },
    });
    expect(() => apply(rolling, { spec: { strategy: { $retainKeys: ["type"], other: 1 } } })).toThrow("invalid patch format of retainKeys");
  });

  it("adds to and deletes from lists of primitives", () => {
    const object: JSONObject = { metadata: { finalizers: ["a", "b"] } };
    expect(apply(object, { metadata: { finalizers: ["c"] } })).toEqual({ metadata: { finalizers: ["c", "a", "b"] } });
    expect(apply(object, { metadata: { "$deleteFromPrimitiveList/finalizers": ["a"], "$setElementOrder/finalizers": ["b"] } })).toEqual({
      metadata: { finalizers: ["b"] },
    });
  });

  const [a, b, c] = [{ name: "a" }, { name: "b" }, { name: "c" }];
  const order = "$setElementOrder/containers";

  it.each<[string, JSONValue[], JSONObject, JSONValue[]]>([
    ["puts an item that takes a deleted one's room last", [a, b], { [order]: [c], containers: [c, { ...b, $patch: "delete" }] }, [a, c]],
    ["takes any items with an empty order", [a], { [order]: [], containers: [b, c] }, [a, c, b]],
    ["groups the duplicates of a replacement", [c], { containers: [a, b, a, { $patch: "replace" }] }, [a, a, b]],
    [
      "adds an item as it is",
      [a],
      { containers: [{ ...b, env: [{ ...c, $patch: "delete" }] }] },
      [{ ...b, env: [{ ...c, $patch: "delete" }] }, a],
    ],
  ])("%s", (_, containers, spec, expected) => {
    expect(apply({ spec: { containers } }, { spec })).toEqual({ spec: { containers: expected } });
  });

  it.each<[JSONObject, number, string]>([
    [{ $patch: "merge" }, 500, "unknown patch type: merge in map: map[$patch:merge]"],
    [{ [order]: [a], containers: null }, 500, "expected a []interface {}, but received a %!s(<nil>)"],
    [{ [order]: [{}] }, 500, "map: map[] does not contain declared merge key: name"],
    [{ containers: ["a"] }, 500, "list element types are not identical: [[map[name:a]] [a]]"],
    [{ "$setElementOrder/args": [], args: [] }, 500, "no elements in any of the given slices"],
    [{ $setElementOrder: [] }, 400, "invalid patch format of setElementOrder list"],
    [{ $deleteFromPrimitiveList: [] }, 400, "invalid patch format of primitive list"],
    [{ $retainKeys: [], $other: 1 }, 400, "invalid patch format of retainKeys"],
  ])("refuses %j with %d", (spec, code, message) => {
    const status = (): unknown => {
      try {
        return apply({ spec: { containers: [a] } }, { spec });
      } catch (error) {
        return patchErrorToStatus(error as PatchError).status;
      }
    };
    expect(status()).toMatchObject({ code, message });
  });

  it("replaces objects whose strategy is replace", () => {
    expect(apply({ spec: { selector: { a: 1 } } }, { spec: { selector: { b: 2 } } })).toEqual({ spec: { selector: { b: 2 } } });
  });

  it("names a missing merge key", () => {
    expect(() => apply(live, { spec: { containers: [{ image: "x" }] } })).toThrow(
      "map: map[image:x] does not contain declared merge key: name",
    );
  });

  it("leaves directives only where nothing is merged (S1), and leaves its arguments alone", () => {
    const patch: JSONObject = {
      spec: {
        strategy: { $retainKeys: ["type"], type: "Recreate" },
        "$setElementOrder/containers": [{ name: "a" }],
        containers: [{ name: "a", env: [{ name: "Y", $patch: "delete" }] }],
      },
    };
    const before = JSON.stringify([live, patch]);
    expect(JSON.stringify(apply(live, patch)).match(/\$\w+/g)).toEqual(["$retainKeys"]);
    expect(JSON.stringify(apply({}, patch)).match(/\$\w+/g)).toEqual(["$retainKeys", "$setElementOrder"]);
    expect(JSON.stringify([live, patch])).toBe(before);
  });
});

describe("applyJSONPatch()", () => {
  it("applies the six operations in order", () => {
    const document: JSONValue = { a: [1, 2], b: { c: 1 } };
    const patch: JSONValue = [
      { op: "test", path: "/a/1", value: 2 },
      { op: "add", path: "/a/-", value: 3 },
      { op: "add", path: "/a/0", value: 0 },
      { op: "replace", path: "/b/c", value: 2 },
      { op: "copy", from: "/b/c", path: "/d" },
      { op: "move", from: "/b", path: "/e~1f" },
      { op: "remove", path: "/a/3" },
    ];
    expect(applyJSONPatch(document, patch)).toEqual({ a: [0, 1, 2], d: 2, "e/f": { c: 2 } });
    expect(document).toEqual({ a: [1, 2], b: { c: 1 } });
  });

  it.each([
    [[{ op: "test", path: "/a", value: 2 }], "testing value /a failed: test failed"],
    [[{ op: "remove", path: "/x" }], "error in remove for path: '/x': Unable to remove nonexistent key: x: missing value"],
    [[{ op: "replace", path: "/x/y", value: 1 }], "replace operation does not apply: doc is missing path: /x/y: missing value"],
    [[{ op: "add", path: "/x/y", value: 1 }], 'add operation does not apply: doc is missing path: "/x/y": missing value'],
    [[{ op: "test", path: "/x/y", value: null }], "test operation does not apply: is missing path: /x/y: missing value"],
    [[{ op: "test", path: "", value: { a: 1, b: [] } }], "testing value  failed: test failed"],
    [[{ op: "move", from: "/x", path: "/y" }], "error in move for path: 'x': Unable to remove nonexistent key: x: missing value"],
    [[{ op: "add", path: 1 }], "cannot unmarshal number into Go struct field jsonPatchOp.path of type string"],
    [[null], "Unexpected kind: unknown"],
    [[{ op: "jump", path: "/x" }], "Unexpected kind: jump"],
  ] as [JSONValue, string][])("refuses %j", (patch, message) => {
    expect(() => applyJSONPatch({ a: 1 }, patch)).toThrow(message);
  });

  it("replaces a member that is not there, and counts negative indices from the end", () => {
    const patch: JSONValue = [
      { op: "replace", path: "/b", value: 1 },
      { op: "remove", path: "/a/-1" },
      { op: "replace", path: "/a/-2", value: 7 },
      { op: "add", path: "/a/-1", value: 9 },
    ];
    expect(applyJSONPatch({ a: [1, 2, 3] }, patch)).toEqual({ a: [7, 2, 9], b: 1 });
    expect(() => applyJSONPatch({ a: [1] }, [{ op: "replace", path: "/a/-2", value: 0 }])).toThrow("missing key");
  });

  it("reads an index with a sign or leading zeros, and finds no null past the end", () => {
    const removals = ["/00", "/+1"].map((path) => ({ op: "remove", path }));
    expect(applyJSONPatch([1, 2, 3], removals)).toEqual([2]);
    expect(() => applyJSONPatch([], [{ op: "test", path: "/0", value: null }])).toThrow("Unable to access invalid index: 0");
  });

  it("ends a patch that doubles the document again and again", () => {
    const patch = Array.from({ length: 60 }, () => ({ op: "copy", from: "/a", path: "/a/-" }));
    expect(() => applyJSONPatch({ a: ["x".repeat(100)] }, patch)).toThrow("exceeding the limit 3145728");
  });

  it("answers 422 in upstream's fixed words", () => {
    const { status } = patchErrorToStatus(new PatchError("INAPPLICABLE", "testing value /a failed: test failed"));
    expect(status).toMatchObject({
      code: 422,
      reason: "Invalid",
      message: "the server rejected our request due to an error in our request",
    });
  });
});

describe("applyMergePatch()", () => {
  it("deletes with null, merges objects, replaces the rest (RFC 7386 §3)", () => {
    expect(applyMergePatch({ a: "b", c: { d: "e", f: "g" } }, { a: "z", c: { f: null } })).toEqual({ a: "z", c: { d: "e" } });
    expect(applyMergePatch({ a: [1] }, { a: [2], b: { c: null } })).toEqual({ a: [2], b: {} });
  });

  it("takes nulls out of the objects of a list, unless the list replaces an object", () => {
    const list = [{ x: null }, null];
    expect(applyMergePatch({ a: [], b: {} }, { a: list, b: list })).toEqual({ a: [{}, null], b: list });
    expect(applyMergePatch({}, { a: list }, "rfc")).toEqual({ a: list });
  });

  it("is idempotent", () => {
    const json = fc.object({ maxDepth: 3, values: [fc.string(), fc.integer(), fc.constant(null)] }) as fc.Arbitrary<JSONObject>;
    fc.assert(
      fc.property(json, json, (document, patch) => {
        const once = applyMergePatch(document, patch, "rfc");
        expect(applyMergePatch(once, patch, "rfc")).toEqual(once);
      }),
    );
  });
});
