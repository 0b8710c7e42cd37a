import { compilePattern, matchText } from "./patterns.js";

it.each([
  ["^$", "", "yes"],
  ["^$", "\n", "yes"],
  ["^$", "a\nb\n", "no"],
  ["^\\s*$", "a\r\nb\r\n", "no"],
  ["^\\d*$", "error\n", "no"],
  ["^(?!.*ERROR)", "ERROR\n", "no"],
  ["^(?!.*ERROR)", "fine\nfine\n", "yes"],
  ["^(?!.*ERROR).*$", "fine\nERROR\n", "weak"],
  ["^$", "a\n\nb\n", "weak"],
  ["^role:master$", "# Replication\r\nrole:master\r\n", "yes"],
  ["ok\\n$", "ok\n", "yes"],
  ["\\nb", "a\r\nb", "yes"],
  ["C:\\\\App", "C:\\App", "yes"],
])("matches %j with %j: %s", (pattern, text, result) => expect(matchText(pattern, text)).toBe(result));

it.each(["\\Aok\\z", "[[:digit:]]+", "^(?!.*\\x{45}RROR)", "\\pL", "[:word:]"])("refuses %s", (pattern) =>
  expect(() => compilePattern(pattern)).toThrow("regular expression"),
);
