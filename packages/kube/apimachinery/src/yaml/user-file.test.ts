import { parseUserFile, typedTextOf } from "./index.js";

const texts = ["1.10", "010", "yes", "0755", "1e3", "0x10", "2001-01-01", ".inf", "1_000", "12345678901234567890"];

it("keeps scalars and keys as they were typed", () => {
  expect(parseUserFile(`[${texts}, ~, null, "null"]`, { asTyped: true })[0]?.value).toEqual([...texts, null, null, "null"]);
  expect(parseUserFile('{"a": 1.10, "b": true}', { asTyped: true })[0]?.value).toEqual({ a: "1.10", b: "true" });
  expect(parseUserFile("on: a\n010: b", { asTyped: true })[0]?.value).toEqual({ on: "a", "010": "b" });
});

it("lets a mapping's own keys override merged ones, also those that follow", () =>
  expect(parseUserFile("- &x { a: old, b: old }\n- { a: new, <<: *x }", { asTyped: true })[0]).toMatchObject({
    value: [{ a: "old" }, { a: "new", b: "old" }],
    duplicates: [],
  }));

it("remembers the text of resolved scalars", () => {
  const { list } = Object(parseUserFile("list: [1.10, yes, 5, a]")[0]?.value) as { list: unknown[] };
  expect([list, list.map((_, index) => typedTextOf(list, index))]).toEqual([
    [1.1, true, 5, "a"],
    ["1.10", "yes", "5", "a"],
  ]);
});

it.each([
  ["a:\n\tb: 1", "line 2: found a tab"],
  ["a:\r\n\u00a0\u00a0b: 1", "line 2: found a no-break space (U+00A0)"],
  ["a:\u00a01", "line 1: found a no-break space"],
  ["a:\n-\u3000b", "line 2: found a special space (U+3000)"],
  ["```yaml\na: 1\n```", "line 1: found a Markdown code fence"],
])("names the cause in %j", (text, message) => expect(() => parseUserFile(text)).toThrow(message));

it("accepts those characters in values", () =>
  expect(parseUserFile("a: b\u00a0c\nd: |\n  ```\n  \te\n")[0]?.value).toEqual({ a: "b\u00a0c", d: "```\n\te\n" }));
