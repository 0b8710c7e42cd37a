import { compilePattern, matchText } from "./patterns.js";

it.each([
  ["^$", "", true],
  ["^$", "\n", true],
  ["^$", "a\nb\n", false],
  ["^\\s*$", "a\r\nb\r\n", false],
  ["^\\d*$", "error\n", false],
  ["^(?!.*ERROR)", "ERROR\n", false],
  ["^(?!.*ERROR)", "fine\nfine\n", true],
  ["^(?!.*ERROR).*$", "fine\nERROR\n", true],
  ["^$", "a\n\nb\n", true],
  ["^role:master$", "# Replication\r\nrole:master\r\n", true],
  ["ok\\n$", "ok\n", true],
  ["\\nb", "a\r\nb", true],
  ["C:\\\\App", "C:\\App", true],
])("matches %j with %j: %s", (pattern, text, result) => expect(matchText(pattern, text)).toBe(result));

it.each(["\\Aok\\z", "[[:digit:]]+", "^(?!.*\\x{45}RROR)", "\\pL", "[:word:]"])("refuses %s", (pattern) =>
  expect(() => compilePattern(pattern)).toThrow("regular expression"),
);
