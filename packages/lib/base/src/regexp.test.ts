import { parseRegExp } from "./regexp.js";

it.each([
  [String.raw`^\p{L}+$`, "héllo"],
  [String.raw`^\u{45}$`, "E"],
  ['^{"a":{"b":1},"c":{}}$', '{"a":{"b":1},"c":{}}'],
  [String.raw`^a\-b\:\"[x\-z]\{2\}$`, 'a-b:"-{2}'],
  ["^a{2,3}$", "aaa"],
  [String.raw`^\\A$`, "\\A"],
  ["^.$", "😀"],
])("matches %s with %s", (pattern, text) => expect(parseRegExp(pattern).test(text)).toBe(true));

it.each(
  String.raw`\Aok\z \x{45} \pL \e \a \h \Qa\E \N{DASH} \<a\> \1 [[:word:]] [:digit:] [[:^alpha:]] []a] [a-z&&[^b]] a{,3} a++ (?P<a>b)`.split(
    " ",
  ),
)("refuses %s", (pattern) => expect(() => parseRegExp(pattern)).toThrow("regular expression"));
