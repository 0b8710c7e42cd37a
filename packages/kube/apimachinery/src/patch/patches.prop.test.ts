// Patches against slow twins that are plainly right: documents as lists of leaves, lists with merge keys as maps.
import fc from "fast-check";
import type { JSONObject, JSONValue } from "../meta/json.js";
import { applyJSONPatch } from "./json-patch.js";
import { applyMergePatch } from "./merge-patch.js";
import { applyStrategicMergePatch, type PatchSchema } from "./strategic-merge-patch.js";

const name = fc.constantFrom("a", "b", "c", "constructor", "__proto__");
const scalar: fc.Arbitrary<JSONValue> = fc.constantFrom<JSONValue>("x", "y", 1, true);

/** Objects that really have the names they are given. */
const objectOf = (value: fc.Arbitrary<JSONValue>): fc.Arbitrary<JSONObject> =>
  fc
    .uniqueArray(fc.tuple(name, value), { selector: ([key]) => key, maxLength: 4 })
    .map((entries) => Object.fromEntries(entries) as JSONObject);

const documentOf = (depth: number, leafValue: fc.Arbitrary<JSONValue>): fc.Arbitrary<JSONValue> =>
  depth === 0
    ? leafValue
    : fc.oneof(leafValue, objectOf(documentOf(depth - 1, leafValue)), fc.array(documentOf(depth - 1, leafValue), { maxLength: 3 }));

const text = (value: unknown): string =>
  JSON.stringify(value, (_key, child: unknown) =>
    typeof child === "object" && child !== null && !Array.isArray(child)
      ? Object.fromEntries(Object.entries(child).sort(([a], [b]) => (a < b ? -1 : 1)))
      : child,
  );

describe("applyMergePatch()", () => {
  /** RFC 7386, section 2, over entries. */
  const twin = (target: JSONValue, patch: JSONValue): JSONValue => {
    if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
    const entries = new Map(typeof target === "object" && target !== null && !Array.isArray(target) ? Object.entries(target) : []);
    for (const [key, value] of Object.entries(patch)) {
      if (value === null) entries.delete(key);
      else entries.set(key, twin(entries.get(key) ?? null, value));
    }
    return Object.fromEntries(entries) as JSONObject;
  };

  it("does what the RFC's few lines do", () => {
    const patch = documentOf(3, fc.oneof(scalar, fc.constant(null)));
    fc.assert(
      fc.property(documentOf(3, scalar), patch, (document, change) =>
        expect(text(applyMergePatch(document, change, "rfc"))).toBe(text(twin(document, change))),
      ),
      { seed: 1, numRuns: 500 },
    );
  });
});

describe("applyJSONPatch()", () => {
  type Operation = { readonly op: string; readonly path: string; readonly from?: string; readonly value?: JSONValue };
  const absent = Symbol("absent");

  const get = (node: JSONValue, [key, ...rest]: readonly string[]): JSONValue | typeof absent => {
    if (key === undefined) return node;
    const entries: [string, JSONValue][] = typeof node === "object" && node !== null ? Object.entries(node) : [];
    const found = entries.find(([candidate]) => candidate === key);
    return found === undefined ? absent : get(found[1], rest);
  };
  /** A new document in which `change` was done to the container of the last key. */
  const edit = (
    node: JSONValue,
    [key = "", ...rest]: readonly string[],
    change: (container: JSONValue, key: string) => JSONValue,
  ): JSONValue => {
    if (rest.length === 0) return change(node, key);
    const below = get(node, [key]);
    if (below === absent) throw new Error("no such path");
    const next = edit(below, rest, change);
    if (Array.isArray(node)) return node.map((item, i) => (String(i) === key ? next : item));
    return Object.fromEntries(Object.entries(node as JSONObject).map(([name, item]) => [name, name === key ? next : item])) as JSONObject;
  };
  const insert =
    (value: JSONValue) =>
    (container: JSONValue, key: string): JSONValue => {
      if (Array.isArray(container)) {
        const position = key === "-" ? container.length : Number(key);
        if (!(position >= 0 && position <= container.length)) throw new Error("no such index");
        return [...container.slice(0, position), value, ...container.slice(position)];
      }
      if (typeof container !== "object" || container === null) throw new Error("no container");
      return Object.fromEntries([...Object.entries(container).filter(([name]) => name !== key), [key, value]]) as JSONObject;
    };
  const takeOut = (container: JSONValue, key: string): JSONValue => {
    if (get(container, [key]) === absent) throw new Error("nothing there");
    if (Array.isArray(container)) return container.filter((_, i) => String(i) !== key);
    return Object.fromEntries(Object.entries(container as JSONObject).filter(([name]) => name !== key)) as JSONObject;
  };
  const twin = (document: JSONValue, { op, path, from = "", value = null }: Operation): JSONValue => {
    const [to, source] = [path.split("/").slice(1), from.split("/").slice(1)];
    const present = get(document, op === "move" || op === "copy" ? source : to);
    if (op === "add" || (op === "replace" && !Array.isArray(get(document, to.slice(0, -1))))) return edit(document, to, insert(value));
    const parent = get(document, source.slice(0, -1));
    if (op === "copy" && present === absent && parent !== null && typeof parent === "object" && !Array.isArray(parent))
      return edit(document, to, insert(null));
    if (present === absent) throw new Error("nothing there");
    if (op === "remove") return edit(document, to, takeOut);
    if (op === "replace")
      return edit(document, to, (container, key) => {
        const rest = takeOut(container, key);
        return insert(value)(rest, key);
      });
    return edit(op === "move" ? edit(document, source, takeOut) : document, to, insert(present));
  };

  it("does step by step what copies of the document do", () => {
    const step = fc.oneof(name, fc.constantFrom("0", "1", "2", "-"));
    const path = fc.array(step, { minLength: 1, maxLength: 3 }).map((steps) => `/${steps.join("/")}`);
    const operation = fc.record({
      op: fc.constantFrom("add", "remove", "replace", "move", "copy"),
      path,
      from: path,
      value: documentOf(1, scalar),
    });
    const outcome = (run: () => JSONValue): string => {
      try {
        return text(run());
      } catch {
        return "refused";
      }
    };
    const container = fc.oneof(objectOf(documentOf(2, scalar)), fc.array(documentOf(2, scalar), { minLength: 1, maxLength: 3 }));
    fc.assert(
      fc.property(container, fc.array(operation, { minLength: 1, maxLength: 3 }), (document, operations) => {
        expect(outcome(() => applyJSONPatch(document, operations as unknown as JSONValue))).toBe(
          outcome(() => operations.reduce<JSONValue>(twin, document)),
        );
      }),
      { seed: 2, numRuns: 2000 },
    );
  });
});

describe("applyStrategicMergePatch()", () => {
  const item: PatchSchema = { field: () => undefined };
  const schema: PatchSchema = {
    field: (key) =>
      key === "items"
        ? { strategies: ["merge"], mergeKey: "name", child: item }
        : key === "tags"
          ? { strategies: ["merge"], mergeKey: undefined, child: undefined }
          : undefined,
  };
  type Item = { readonly name: string; readonly v?: string | null; readonly w?: string | null; readonly $patch?: "delete" };
  const key = fc.constantFrom<string>("a", "b", "c", "d", "e");
  const items = fc.uniqueArray(
    fc.record({ name: key, v: fc.constantFrom("1", "2"), w: fc.constantFrom("1", "2") }, { requiredKeys: ["name"] }),
    {
      selector: (given) => given.name,
    },
  );
  const changes = fc.uniqueArray(
    fc.record(
      { name: key, v: fc.constantFrom("3", null), w: fc.constantFrom("3", null), $patch: fc.constantFrom("delete" as const) },
      { requiredKeys: ["name"] },
    ),
    { selector: (given) => given.name },
  );

  /** The list as a map from keys to items. */
  const twin = (live: readonly Item[], patch: readonly Item[]): Map<string, object> => {
    const byName = new Map(live.map((given) => [given.name, { ...given }]));
    for (const change of patch) {
      const merged = { ...byName.get(change.name), ...change };
      if (change.$patch === "delete") byName.delete(change.name);
      else if (!byName.has(change.name)) byName.set(change.name, change);
      else byName.set(change.name, Object.fromEntries(Object.entries(merged).filter(([, value]) => value !== null)) as Item);
    }
    return byName;
  };
  const merged = (live: readonly Item[], patch: readonly Item[], more: JSONObject = {}): Item[] =>
    (applyStrategicMergePatch({ items: live } as unknown as JSONObject, { items: patch, ...more } as unknown as JSONObject, schema)[
      "items"
    ] ?? []) as unknown as Item[];

  it("treats lists with a merge key as maps, and leaves the others in their order", () => {
    fc.assert(
      fc.property(items, changes, (live, patch) => {
        const result = merged(live, patch);
        expect(new Map(result.map((given) => [given.name, given]))).toEqual(twin(live, patch));
        const named = new Set(patch.map((change) => change.name));
        const others = (list: readonly Item[]): string[] => list.map((given) => given.name).filter((given) => !named.has(given));
        expect(others(result)).toEqual(others(live));
      }),
      { seed: 3, numRuns: 500 },
    );
  });

  it("puts what $setElementOrder names in that order", () => {
    fc.assert(
      fc.property(items, changes, fc.shuffledSubarray<string>(["a", "b", "c", "d", "e"], { minLength: 5 }), (live, patch, order) => {
        // An order for two empty lists is refused.
        fc.pre(live.length + patch.length > 0);
        const ordered = [...patch].sort((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
        const result = merged(live, ordered, { "$setElementOrder/items": order.map((given) => ({ name: given })) });
        expect(result.map((given) => given.name)).toEqual(order.filter((given) => twin(live, patch).has(given)));
      }),
      { seed: 4, numRuns: 500 },
    );
  });

  it("treats lists of primitives as sets", () => {
    const tags = fc.uniqueArray(key);
    fc.assert(
      fc.property(tags, tags, tags, (live, added, removed) => {
        const patch = { tags: added, "$deleteFromPrimitiveList/tags": removed };
        const result = applyStrategicMergePatch({ tags: live }, patch, schema)["tags"] as string[];
        const wanted = new Set([...live, ...added].filter((tag) => !removed.includes(tag)));
        expect(new Set(result)).toEqual(wanted);
      }),
      { seed: 5, numRuns: 300 },
    );
  });
});
