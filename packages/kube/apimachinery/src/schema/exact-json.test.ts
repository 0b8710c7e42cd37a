import { parseExactJSON, stringifyExactJSON } from "./exact-json.js";

describe("exact JSON", () => {
  it("reads what JSON.parse reads, with long integers exact", () => {
    const text = ' { "a" : [ 1, 2.5, -9007199254740993, "12345678901234567890\\"}", null, true, {} ], "__proto__": {"b": []} } ';
    const value = parseExactJSON(text) as Record<string, unknown>;
    expect(value["a"]).toEqual([1, 2.5, -9007199254740993n, '12345678901234567890"}', null, true, {}]);
    expect(Object.keys(value)).toEqual(["a", "__proto__"]);
  });

  it("prints every 64-bit integer as it was", () => {
    for (const text of ["[9223372036854775807]", "[-9223372036854775808]", '{"a":9007199254740993,"b":[1.5,"x"]}'])
      expect(stringifyExactJSON(parseExactJSON(text))).toBe(text);
  });

  it("goes on with a double beyond 64 bits", () => {
    expect(parseExactJSON("[9223372036854775808]")).toEqual([2 ** 63]);
  });

  it("names what is wrong with a text", () => {
    expect(() => parseExactJSON('{"a":')).toThrow("unexpected end of JSON input");
  });
});
