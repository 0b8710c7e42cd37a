import { CelCostError } from "@lenj/cel";
import {
  checkObjectTypes,
  compile,
  createEnvironment,
  createMutationEnvironment,
  intType,
  ListValue,
  listType,
  MapValue,
  OptionalValue,
  parseType,
  stringType,
  structType,
  toData,
  type Value,
} from "./index.js";

const environment = createEnvironment({
  variables: {
    data: parseType("dyn"),
    n: intType,
    text: stringType,
    list: listType(intType),
    self: structType("Self", { name: stringType, port: intType }),
  },
});
const data = { data: { a: 1, b: [1, 2.5, "x"], c: null }, n: 5, text: "héllo", list: [3, 1, 2], self: { name: "web" } };

/** Lists and maps as plain data, to compare with. */
function plain(value: Value | undefined): unknown {
  if (value instanceof ListValue) return [...value].map(plain);
  if (value instanceof MapValue) return Object.fromEntries([...value.keys()].map((key) => [String(key), plain(value.get(key))]));
  return value instanceof OptionalValue ? { optional: plain(value.value) } : value;
}

function run(source: string): unknown {
  const { value, error } = compile(source, environment).evaluate(data);
  return error === undefined ? plain(value) : error.message;
}

function mistakes(source: string): string {
  try {
    compile(source, environment);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

describe("compile()", () => {
  it.each<[string, unknown]>([
    ["1 + 2 * 3 - 4 / 2", 5n],
    ["1u < 2 && 2.5 > 2", true],
    ["'a' + \"b\" + r'\\n' + '''c\nd'''", "ab\\nc\nd"],
    ["data.a + 1", 2n],
    ["data.b[1]", 2.5],
    ["has(data.x) ? 1 : has(data.a) ? 2 : 3", 2n],
    ["text.size()", 5n],
    ["list.all(i, i > 0) && !list.exists(i, i > 3) && list.exists_one(i, i == 1)", true],
    ["list.filter(i, i > 1).map(i, i * 2)", [6n, 4n]],
    ["list.sortBy(i, -i)", [3n, 2n, 1n]],
    ["{'a': 1}.transformMap(k, v, k + string(v))", { a: "a1" }],
    ["data.?x.orValue(7)", 7n],
    ["data.?a.optMap(v, v + 1)", { optional: 2n }],
    ["quantity('1Gi').isGreaterThan(quantity('1G')) && semver('1.10.0').isGreaterThan(semver('1.9.0'))", true],
    ["cidr('10.0.0.0/8').containsIP('10.1.1.1') && ip('::1').isLoopback()", true],
    ["url('https://a.example:8080/x?y=z').getHostname()", "a.example"],
    ["format.dns1123Label().validate('ok').hasValue()", false],
    ["(timestamp('2024-03-01T00:00:00Z') - duration('24h')).getDate()", 29n],
    ["string(1234567.0) + string(0.5)", "1.234567e+060.5"],
    ["type(n) == int && type(text) != int", true],
    ["'abc-123'.find('[0-9]+')", "123"],
    ["sets.contains(list, [1, 2]) && list.isSorted() == false && list.max() == 3", true],
  ])("evaluates %s", (source, value) => {
    expect(run(source)).toEqual(value);
  });

  it.each([
    ["data.x", "no such key: x"],
    ["list[7]", "index out of bounds: 7"],
    ["n / 0", "division by zero"],
    ["9223372036854775807 + n", "integer overflow"],
    ["data.a + text", "no such overload"],
    ["self.port", "no such key: port"],
    ["1 in data.a", "no such overload"],
    ["quantity('1') == data.a", "no such overload"],
  ])("tells why %s fails", (source, message) => {
    expect(run(source)).toBe(message);
  });

  it.each<[string, unknown]>([
    ["dyn(9223372036854775807) < 9223372036854775808.0", false],
    ["dyn(9223372036854775808.0) <= 9223372036854775807", true],
    ["dyn(18446744073709551615u) >= 18446744073709551616.0", true],
    ["dyn(9007199254740993) == 9007199254740992.0", true],
    ["9007199254740993 == 9007199254740992", false],
    // In these two cel-go differs from the language's specification, and Kubernetes with it.
    ["{true: 1, false: 2, true: 3}[true]", 3n],
    ["dyn(1).?a.hasValue()", false],
  ])("follows cel-go in %s", (source, expected) => expect(run(source)).toEqual(expected));

  it("absorbs an error that the other side of && and || decides", () => {
    expect(run("data.x == 1 || n == 5")).toBe(true);
    expect(run("n == 4 && data.x == 1")).toBe(false);
    expect(run("list.exists(i, 6 / (i - 1) == 6)")).toBe(true);
  });

  it("shows every mistake in its place", () => {
    expect(mistakes("self.nme == 'x' &&\n  n == text")).toBe(
      [
        "ERROR: <input>:1:5: undefined field 'nme'",
        " | self.nme == 'x' &&",
        " | ....^",
        "ERROR: <input>:2:5: found no matching overload for '_==_' applied to '(int, string)'",
        " |   n == text",
        " | ....^",
      ].join("\n"),
    );
    expect(mistakes("foo(1)")).toContain("undeclared reference to 'foo' (in container '')");
    expect(mistakes("1 +")).toContain("Syntax error: mismatched input '<EOF>' expecting");
    expect(mistakes("self.")).toContain("1:6: Syntax error: no viable alternative at input '.'");
    expect(mistakes("(n + n")).toContain("1:7: Syntax error: missing ')' at '<EOF>'");
    expect(mistakes("n = 5 + ")).toContain("1:3: Syntax error: token recognition error at: '= '");
    expect(mistakes("n == > 5")).toContain("1:6: Syntax error: extraneous input '>' expecting");
    expect(mistakes("'%d'.format([text])")).toContain("1:14: error during formatting: decimal clause can only be used on integers");
    expect(mistakes("'%s'.format([n, n])")).toContain("1:12: too many arguments supplied to string.format (expected 1, got 2)");
    expect(mistakes("int('x') == n")).toBe("type conversion error from 'string' to 'int'");
    expect(mistakes("text.matches('(')")).toContain("invalid matches argument");
    expect(mistakes("[1, 'a']")).toContain("expected type 'int' but found 'string'");
  });

  it("stops an evaluation that becomes too dear, whatever the expression absorbs", () => {
    const program = compile("list.all(a, list.all(b, list.all(c, a + b + c > 0))) || true", environment);
    const { error, cost } = program.evaluate({ list: Array.from({ length: 200 }, () => 1) }, 10_000);
    expect(error).toBeInstanceOf(CelCostError);
    expect(cost).toBeLessThan(10_100);
  });

  it("knows before there is data how dear it can get", () => {
    const bounded = createEnvironment({ variables: { list: { ...listType(intType), maxElements: 10 } } });
    expect(compile("list.all(i, i > 0)", bounded).cost.max).toBeLessThan(100);
    expect(compile("list.all(i, i > 0)", environment).cost.max).toBe(2 ** 64);
  });
});

describe("objects that expressions make", () => {
  const changing = createMutationEnvironment({ variables: { object: parseType("dyn") } });
  const run = (source: string): Value => {
    const { value, error } = compile(source, changing).evaluate({ object: { spec: { replicas: 1 } } });
    if (error !== undefined) throw error;
    return value as Value;
  };

  it("become data again", () => {
    const made = run("Object{spec: Object.spec{replicas: object.spec.replicas + 1, ?paused: optional.none()}}");
    checkObjectTypes(made);
    expect(toData(made)).toEqual({ spec: { replicas: 2 } });
    const patch = run("[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('a/b~c'), value: 'x'}]");
    expect(toData(patch)).toEqual([{ op: "add", path: "/metadata/labels/a~1b~0c", value: "x" }]);
  });

  it("must be made for the field that they stand in", () => {
    expect(() => checkObjectTypes(run("Object{spec: Object.status{}}"))).toThrow(
      'unexpected type name "Object.status", expected "Object.spec"',
    );
    expect(() => compile("JSONPatch{path: 1}", changing)).toThrow("expected type of field 'path' is 'string' but provided type is 'int'");
    expect(() => compile("Other{}", changing)).toThrow("undeclared reference to 'Other'");
  });
});

it("formats the members of lists and maps as literals", () => {
  expect(run("'%s and %s'.format([['a', 'b'], {'k': [1.5]}])")).toBe('["a", "b"] and {"k":[1.500000]}');
});

it("has jsonpatch.escapeKey() only for mutations", () => {
  expect(mistakes("jsonpatch.escapeKey('a')")).toContain("undeclared reference to 'jsonpatch'");
});

it("takes a quantity for an integer by how it is written", () => {
  const texts = ["2Gi", "1.5k", "10E", "1e3", "7", "99Ti", "1.5Gi", "1000m", "1.0", "100Ti", "10e-1"];
  expect(texts.filter((text) => run(`quantity('${text}').isInteger()`) === true)).toEqual(["2Gi", "1.5k", "1e3", "7", "99Ti"]);
  expect(run("quantity('1.5Gi').add(quantity('512Mi')).asInteger()")).toBe("cannot convert value to integer");
});
