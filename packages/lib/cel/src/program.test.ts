import { compile, createEnvironment, createLibrary, global, intType, type Library } from "./index.js";

function run(source: string, library: Library = createLibrary()): unknown {
  const { value, error } = compile(source, createEnvironment(library, { variables: { n: intType } })).evaluate({ n: 4 });
  return error?.message ?? value;
}

describe("a library", () => {
  it("has the standard functions, and extensions only where they were added", () => {
    const extended = createLibrary([global("twice", "twice_int", "int -> int", (value: bigint) => value * 2n)]);
    expect(run("twice(n) + 'ab'.size()", extended)).toBe(10n);
    expect(() => run("twice(n)")).toThrow("undeclared reference to 'twice'");
    expect(() => run("quantity('1')")).toThrow("undeclared reference to 'quantity'");
  });
});

describe("IP addresses", () => {
  it.each<[string, unknown]>([
    ["string(ip('2001:DB8:0:0:1:0:0:1'))", "2001:db8::1:0:0:1"],
    ["string(cidr('10.1.2.3/16').masked())", "10.1.0.0/16"],
    ["isIP('10.01.2.3')", false],
    ["ip('fe80::1%eth0')", 'IP address "fe80::1%eth0" with zone value is not allowed'],
    ["ip('::ffff:1.2.3.4')", 'IPv4-mapped IPv6 address "::ffff:1.2.3.4" is not allowed'],
    ["ip('1.2.3')", 'IP Address "1.2.3" parse error during conversion from string: ParseAddr("1.2.3"): IPv4 address too short'],
  ])("%s", (source, expected) => expect(run(source)).toBe(expected));
});
