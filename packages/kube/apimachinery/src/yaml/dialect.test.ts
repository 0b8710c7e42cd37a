import { parseYAML } from "./read.js";

it.each<[string, unknown]>([
  ["args: [sh, -]", { args: ["sh", "-"] }],
  ["args: [host:, 2]", { args: ["host:", 2] }],
  ["a: {b: , c: d}", { a: { b: null, c: "d" } }],
  ["a: [b,\n\tc]", { a: ["b", "c"] }],
  ["1e211: a", { ".inf": "a" }],
])("reads %j as Kubernetes does", (text, value) => expect(parseYAML(text).value).toEqual(value));

it.each([
  ["args: [--listen, :8080]", "did not find expected node content"],
  ["args: [http://a/?b]", "did not find expected ',' or ']'"],
  ["a: 'b'\n\t\nc: d", "line 2: found character that cannot start any token"],
  ["a:\n-\tb", "line 2: found character that cannot start any token"],
])("refuses %j as Kubernetes does", (text, problem) => expect(() => parseYAML(text)).toThrow(problem));
