import { compile, createEnvironment, createLibrary, dynType, toData } from "./index.js";

const environment = createEnvironment(createLibrary(), { variables: { x: dynType } });

function run(source: string, x: unknown): unknown {
  try {
    const { value, error } = compile(source, environment).evaluate({ x });
    return error?.message ?? value;
  } catch (error) {
    return (error as Error).message;
  }
}

const hours = "timestamp('2024-07-01T00:00:00Z').getHours(x)";

it.each<[string, unknown, unknown]>([
  ["double(x)", "0x1.8p1", 3],
  ["double(x)", "1_0", 10],
  ["-9223372036854775808 % x", -1, "integer overflow"],
  [hours, "Europe/Berlin", 2n],
  [hours, "Local", 0n],
  [hours, "europe/berlin", "unknown time zone europe/berlin"],
  [hours, "PST", "unknown time zone PST"],
  [hours, "99999999999999999999:0", 'strconv.Atoi: parsing "99999999999999999999": value out of range'],
  ["string(timestamp(x))", "2024-01-01T1:00:00Z", "2024-01-01T01:00:00Z"],
  ["string(duration(x))", "1.118s", "1.1179999999999999s"],
  ["[1.0, double(x)].max()", "NaN", 1],
  ["x.isSorted()", [1, "a"], true],
  ["x.findAll('a*').join('|')", "baac", "|aa|"],
  ["x.matches(r'^\\p{Letter}[\\p{ASCII}](?P<n>c)(?P<n>d)$')", "ébcd", true],
  ["matches(x, '(')", "a", "error parsing regexp: missing closing ): `(`"],
  ["'%.0f %.2f %.2f'.format([2.5, 1.005, x])", 1234.125, "2 1.00 1,234.12"],
  ["'%.101f'.format([x]).size()", 0.5, 103n],
  ["'%.2e'.format([x])", 0.5, "5.000000×10⁻⁰¹"],
  ["'%s'.format([{10: x, 1: x}])", "\x01", '{1:"\\x01", 10:"\\x01"}'],
  ["url(x).getHost()", "//a/b", "a"],
  ["url(x).getHostname()", "http://[fe80::1%25en0]/", "fe80::1%en0"],
  ["url(x) == url('http://a/b')", "HTTP://a/b#", true],
  ["dyn(ip('::1')) != x", 1, true],
  ["ip('::1') == x", null, false],
  ["has(x.a)", [1], "unsupported index type 'string' in list"],
  ["x.all(y, true)", null, "got 'types.Null', expected iterable type"],
  ["x.lowerAscii()", 1, "no such overload: lowerAscii(int)"],
  ["x.size()", 1, "no such overload: size"],
  ["x.startsWith('a')", 1, "no such overload"],
  ["optional.ofNonZeroValue(x.?a).hasValue()", {}, true],
  ["type(x) == kubernetes.URL", 1, expect.stringContaining("undeclared reference to 'kubernetes'")],
])("%s with %j", (source, x, expected) => expect(run(source, x)).toEqual(expected));

it("writes a short duration as JSON without an exponent", () => {
  expect(toData(compile("duration('1ns')", environment).evaluate({}).value ?? null)).toBe("0.000000001s");
});
