// Expected values are those of upstream's own decoder (sigs.k8s.io/yaml over go-yaml v2).
import fc from "fast-check";
import { decodeText, formatYAML, parseYAML, parseYAMLDocuments } from "./index.js";

const value = (text: string | Uint8Array): unknown => parseYAML(text).value;
const problem = (text: string | Uint8Array): string => {
  try {
    return `read as ${JSON.stringify(value(text))}`;
  } catch (error) {
    return (error as Error).message;
  }
};

describe("plain scalars mean what they mean in YAML 1.1", () => {
  it.each([
    ["0400", 256],
    ["0o17", 15],
    ["0x1F", 31],
    ["0b11", 3],
    ["-0o7", -7],
    ["08", 8],
    ["1_000", 1000],
    ["1_0.5", 10.5],
    ["+12", 12],
    ["1e3", 1000],
    [".5", 0.5],
    ["yes", true],
    ["Off", false],
    ["y", true],
    ["yEs", "yEs"],
    ["~", null],
    ["", null],
    ["12:30:45", "12:30:45"],
    ["2001-01-01", "2001-01-01"],
    ["_1", "_1"],
    ["10.0.0.1", "10.0.0.1"],
    ["100m", "100m"],
    ["0xg", "0xg"],
    ["1e400", "1e400"],
    ["'0400'", "0400"],
    ['"yes"', "yes"],
    ["!!str 0400", "0400"],
    ['!!int "3"', 3],
    ["!!binary aGk=", "hi"],
  ])("%s", (text, expected) => {
    expect(value(`k: ${text}`)).toEqual({ k: expected });
  });

  it("names keys by their value", () => {
    expect(value("yes: a\n0x10: b\n1.5: c\n1000000.0: d")).toEqual({ true: "a", "16": "b", "1.5": "c", "1e+06": "d" });
  });
});

describe("structure", () => {
  it("needs no space between a closing quote or bracket and a comment", () => {
    expect(value('a: "x"# one\nb: [1]#two')).toEqual({ a: "x", b: [1] });
  });

  it("merges in order, the earlier of several mappings winning", () => {
    expect(value("x: &x {a: 1, b: 1}\nk:\n  <<: *x\n  a: 2")).toEqual({ x: { a: 1, b: 1 }, k: { a: 2, b: 1 } });
    expect(value("k: {<<: [{b: 1}, {b: 2, c: 3}]}")).toEqual({ k: { b: 1, c: 3 } });
    expect(problem("<<: 1")).toBe("yaml: line 1: map merge requires map or sequence of maps as the value");
  });

  it("resolves aliases to the last anchor before them", () => {
    expect(value("a: &x 1\nb: *x\nc: &x 2\nd: *x")).toEqual({ a: 1, b: 1, c: 2, d: 2 });
    expect(problem("a: *x")).toBe("yaml: line 1: unknown anchor 'x' referenced");
    expect(problem("a: &x {b: *x}")).toBe("yaml: line 1: anchor 'x' value contains itself");
  });

  it("ends where a small text would grow large, and where nesting has no end", () => {
    const tenfold = [..."abcdefghi"].map(
      (name, i, all) =>
        `${name}: &${name} [${Array(10)
          .fill(i === 0 ? "1" : `*${all[i - 1]}`)
          .join(",")}]`,
    );
    expect(problem(tenfold.join("\n"))).toBe("yaml: document contains excessive aliasing");
    expect(problem("[".repeat(200_000))).toMatch(/exceeded max depth/);
  });

  it.each([
    ["flow sequences", (depth: number) => `${"[ #\n".repeat(depth)}x${"]".repeat(depth)}`],
    ["flow mappings", (depth: number) => `${"{a: ".repeat(depth)}x${"}".repeat(depth)}`],
    ["unindented flow sequences", (depth: number) => `a:\n b: ${"[\n".repeat(depth - 2)}x${"]".repeat(depth - 2)}`],
    ["block sequences", (depth: number) => `${"- ".repeat(depth)}x`],
    ["block mappings", (depth: number) => Array.from({ length: depth }, (_, level) => `${" ".repeat(level)}a:\n`).join("")],
  ])("limits the nesting of %s", (_name, nested) => {
    expect(parseYAML(nested(500)).value).toBeInstanceOf(Object);
    expect(problem(nested(1_010))).toMatch(/^yaml: line \d+: exceeded max depth of 1000$/);
  });

  it("tells of keys that are named twice, and takes the later", () => {
    expect(parseYAML("a: 1\nb: {c: 1, c: 2}\na: 3")).toEqual({
      value: { a: 3, b: { c: 2 } },
      duplicates: ['line 2: key "c" already set in map', 'line 3: key "a" already set in map'],
      line: 1,
    });
    expect(parseYAML('{"a": 1, "a": 2}').duplicates).toEqual(['line 1: key "a" already set in map']);
  });

  it("reads all documents that hold something; a reader of one refuses the second", () => {
    const text = "# licence\n---\n---\na: 1\n---\n# nothing\n---\nb: 2\n---\n";
    expect(parseYAMLDocuments(text).map((document) => [document.value, document.line])).toEqual([
      [{ a: 1 }, 4],
      [{ b: 2 }, 8],
    ]);
    expect(problem(text)).toBe("yaml: line 8: a second document begins here, but only one is allowed: send or save each separately");
    expect([value("---\na: 1\n---\n"), value(""), value("# only a comment\n")]).toEqual([{ a: 1 }, null, null]);
  });

  it("ignores the indentation within quotes and brackets", () => {
    expect(value("a:\n  b: 'x\n  y: z'\n  c: \"p\nq\"\n  d: [1,\n  {e:\n2}\n]\n  f: g\nh: 3")).toEqual({
      a: { b: "x y: z", c: "p q", d: [1, { e: 2 }], f: "g" },
      h: 3,
    });
  });

  it("ends lines as any system does", () => {
    for (const end of ["\n", "\r\n", "\r"]) expect(value(["a: |", "  x", "  y", "b: 1", ""].join(end))).toEqual({ a: "x\ny\n", b: 1 });
  });

  it("keeps a block text as it is at the end of a file without a last line break", () => {
    expect([value("a: |\n  x"), value("a: |\n  x\n")]).toEqual([{ a: "x" }, { a: "x\n" }]);
  });

  it.each([
    ["a:\n\tb: 1", "yaml: line 2: found character that cannot start any token"],
    ["a: b: c", "yaml: line 1: mapping values are not allowed in this context"],
    ["a: 1\nb", "yaml: line 2: could not find expected ':'"],
    ["a: 'x", "yaml: line 1: found unexpected end of stream"],
    ["%YAML 1.2\n---\na: 1", "yaml: found incompatible YAML document"],
    ["a: .nan", "yaml: line 1: unsupported value: NaN"],
    ["a: !!int x", "yaml: line 1: cannot decode !!str `x` as a !!int"],
  ])("%j is refused", (text, message) => {
    expect(problem(text)).toBe(message);
  });
});

describe("bytes", () => {
  const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le");
  it("are read in the encoding that their mark names", () => {
    const text = 'city: "Zürich"\n';
    const expected = { city: "Zürich" };
    expect(value(Buffer.from(text))).toEqual(expected);
    expect(value(Buffer.from(`\ufeff${text}`))).toEqual(expected);
    expect(value(utf16(text))).toEqual(expected);
    expect(value(utf16(text).swap16())).toEqual(expected);
    expect(value(utf16('{"city": "Zürich"}'))).toEqual(expected);
  });

  it.each([
    ["a code page", Buffer.from('a: "Zürich"', "latin1"), "yaml: line 1: invalid leading UTF-8 octet"],
    ["another byte of it", Buffer.from('a: 1\nb: "café au lait"', "latin1"), "yaml: line 2: invalid trailing UTF-8 octet"],
    ["a cut character", Buffer.from("a: é").subarray(0, 4), "yaml: line 1: incomplete UTF-8 octet sequence"],
    ["UTF-32", Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), "yaml: line 1: control characters are not allowed"],
    ["half a character", utf16("a: 1").subarray(0, 5), "yaml: incomplete UTF-16 character"],
    ["half a pair", Buffer.from([0xff, 0xfe, 0x3d, 0xd8, 0x61, 0]), "yaml: line 1: expected low surrogate area"],
    ["a control character", Buffer.from("a: \u0001"), "yaml: line 1: control characters are not allowed"],
  ])("%s is refused", (_name, bytes, message) => {
    expect(problem(bytes)).toBe(message);
  });

  it("are text elsewhere, too", () => {
    expect(decodeText(utf16("token\r\n"))).toBe("token\r\n");
  });
});

it("writes what every reader takes for the same data", () => {
  expect(formatYAML({ a: "yes", b: "0o17", c: "1_000", d: "x", e: true })).toBe('a: "yes"\nb: "0o17"\nc: "1_000"\nd: x\ne: true\n');
  expect(formatYAML({ "<<": "<<" })).toBe('"<<": "<<"\n');
  const data = fc.dictionary(
    fc.string(),
    fc.oneof(fc.string(), fc.integer(), fc.boolean(), fc.constantFrom("on", "1:2", "012", "~", "<<", "- a", "#")),
  );
  fc.assert(fc.property(data, (object) => expect(value(formatYAML({ object }))).toEqual({ object: { ...object } })));
});
