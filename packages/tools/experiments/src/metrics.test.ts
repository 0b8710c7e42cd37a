import { compileSeriesSelector, UnreadableError, valuesOfQuery } from "./metrics.js";

const page = String.raw`# HELP calls 7
calls{code="200",path="a} 9"} 10 1700000000
calls{code="500",path="\"q\""} 2e0
calls{code="503",} +Inf
calls_sum 4`;

it.each([
  ["calls", [10, 2, Number.POSITIVE_INFINITY]],
  ['calls{code=~"5..", path!=""}', [2]],
  ['calls{code!~"5..|2"}', [10]],
  [String.raw`calls{path="\"q\""}`, [2]],
  ['calls{code=~"5.." path!=""}', [2]],
  ['calls{code=~"5[[:digit:]]+", path!=""}', [2]],
  [String.raw`calls{code=~"\\A5\\pN+", path!=""}`, [2]],
  ["calls_sum", [4]],
  ["call", []],
])("%s selects %j", (selector, values) => {
  expect(compileSeriesSelector(selector)(page)).toEqual(values);
});

it.each([
  ["up", 'up{"a.b"="2"} 5'],
  ["up", '{"up", a="2"} 5\n{"up.time"} 1\nup5 1\nother{a="up"} 1'],
  ['{"http.calls", "a.b"=~"2|3"}', '{"a.b"="2","http.calls"} 5\n{"http.calls","a.b"="4"} 1'],
  ["up", '\tup { a = "2" }5 # {trace="x"} 1\r'],
  ['up{a=~".+"}', String.raw`up{a="x\ny"} 5`],
])("%s finds 5 in %j", (selector, text) => expect(compileSeriesSelector(selector)(text)).toEqual([5]));

it.each(['up{a.b="2"} 5', "up{a=2} 5", "up {a='2'} 5", 'up{a="2"}', 'up{a="2', "up"])("does not skip the sample %j", (line) => {
  expect(() => compileSeriesSelector("up")(`up 0\n${line}`)).toThrow(UnreadableError);
});

it.each([{ error: "parse error" }, { data: { resultType: "matrix" } }, { data: { resultType: "vector", result: [{ histogram: [] }] } }])(
  "has no values for the response %j",
  (response) => expect(() => valuesOfQuery(JSON.stringify(response))).toThrow(UnreadableError),
);

it.each([String.raw`up{a=~"\d+"}`, 'up{a=~"(?!x).*"}'])("refuses %s, as Prometheus does", (selector) => {
  expect(() => compileSeriesSelector(selector)).toThrow(/escape sequence|error parsing regexp/);
});
