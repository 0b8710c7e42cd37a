import fc from "fast-check";
import { difference, type FieldSet, flatNode, inOrder, intersection, isMember, leaf, parseFieldSet, pathsOf, union } from "./field-set.js";
import { canonicalElement, keyElement } from "./path-element.js";

const set = (fields: unknown): FieldSet => parseFieldSet(fields);

/** The slow way: a set is the list of its paths. */
type Paths = ReadonlySet<string>;
function spread(fields: FieldSet, prefix = ""): string[] {
  return Object.keys(fields)
    .filter((element) => element !== ".")
    .flatMap((element) => {
      const node = fields[element] as FieldSet;
      const path = `${prefix}/${element}`;
      return [...(isMember(node) ? [path] : []), ...spread(node, path)];
    });
}
const pathSet = (fields: FieldSet): Paths => new Set(spread(fields));

const element = fc.constantFrom("f:a", "f:b", 'k:{"name":"x"}', "v:1", "i:0");
const fields: fc.Arbitrary<FieldSet> = fc.array(fc.array(element, { minLength: 1, maxLength: 4 }), { maxLength: 8 }).map((paths) =>
  paths.reduce<FieldSet>(
    (sum, path) =>
      union(
        sum,
        path.reduceRight<FieldSet>((child, step) => ({ [step]: child }), leaf),
      ),
    leaf,
  ),
);

describe("sets of fields", () => {
  it("do with trees what sets of paths do", () => {
    fc.assert(
      fc.property(fields, fields, (a, b) => {
        const [left, right] = [pathSet(a), pathSet(b)];
        expect(pathSet(union(a, b))).toEqual(new Set([...left, ...right]));
        expect(pathSet(intersection(a, b))).toEqual(new Set([...left].filter((path) => right.has(path))));
        expect(pathSet(difference(a, b))).toEqual(new Set([...left].filter((path) => !right.has(path))));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it("are stored in one order: fields, then keys and values by what they are", () => {
    const given = { "v:10": {}, 'k:{"port":443}': { "f:x": {}, ".": {} }, 'k:{"port":80}': {}, "f:b": {}, "v:9": {}, "f:a": {} };
    expect(JSON.stringify(inOrder(set(given)))).toBe(
      '{"f:a":{},"f:b":{},"k:{\\"port\\":80}":{},"k:{\\"port\\":443}":{".":{},"f:x":{}},"v:9":{},"v:10":{}}',
    );
  });

  it("show paths as messages have them", () => {
    const given = { "f:spec": { "f:ports": { 'k:{"port":80,"protocol":"TCP"}': { ".": {}, "f:port": {} } }, "f:tags": { 'v:"a"': {} } } };
    expect(pathsOf(set(given))).toEqual([
      '.spec.ports[port=80,protocol="TCP"]',
      '.spec.ports[port=80,protocol="TCP"].port',
      '.spec.tags[="a"]',
    ]);
  });

  it("keep names with line breaks apart", () => {
    expect([flatNode(["a", "b"], true), flatNode(["a\nb"], true), flatNode(["a\nb", "c"], false), flatNode(["a", "b\nc"], false)]).toEqual([
      { ".": {}, "f:a": {}, "f:b": {} },
      { ".": {}, "f:a\nb": {} },
      { "f:a\nb": {}, "f:c": {} },
      { "f:a": {}, "f:b\nc": {} },
    ]);
  });

  it("know one spelling of an element only", () => {
    expect(canonicalElement('k:{"b": 1, "a": "<"}')).toBe('k:{"a":"\\u003c","b":1}');
    expect(keyElement([["name", 'a"\b']])).toBe('k:{"name":"a\\"\\u0008"}');
    expect(set({ "x:later": { "f:a": {} }, "f:a": {} })).toEqual({ "f:a": {} });
    for (const wrong of ["f", "name", "i:x", "k:[1]", "v:{"]) expect(() => set({ [wrong]: {} })).toThrow();
  });
});
