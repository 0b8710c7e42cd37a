import { queryBoolean } from "@lenj/apimachinery";

test.each([
  ["x=true", true],
  ["x=True", true],
  ["x=1", true],
  ["x=yes", true],
  ["x=", true],
  ["x", true],
  ["x=0", false],
  ["x=false", false],
  ["x=False", false],
  ["x=FALSE", false],
  ["x=false&x=true", false],
  ["y=true", undefined],
])("%s switches x to %s", (query, expected) => {
  expect(queryBoolean(new URLSearchParams(query), "x")).toBe(expected);
});
