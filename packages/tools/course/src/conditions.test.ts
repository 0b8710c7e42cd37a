import { findMissingLine, splitConjunction } from "./conditions.js";

it.each([
  ["web-abc   1/1  Running\r\n", "web-… 1/1 Running …", undefined],
  ["a\nnoise\nb\n", "a\nb", undefined],
  ["a b", "… a … b …", undefined],
  ["b\na\n", "a\nb", "b"],
  ["a\n", "a\na", "a"],
  ["restarts 10", "restarts 1 …", "restarts 1 …"],
  ["node NotReady", "… Ready", "… Ready"],
  ["version 12", "version 1", "version 1"],
  ["aba", "ab…ba", "ab…ba"],
  ["abc", "a.c", "a.c"],
  ["", "a", "a"],
])("the output %j with the pattern %j lacks %j", (output, expected, missing) => {
  expect(findMissingLine(output, expected)).toBe(missing);
});

it.each([
  ['a.?b.orValue(1) == 1 && c.all(x, x && y) && d == "&& ("', ["a.?b.orValue(1) == 1", "c.all(x, x && y)", 'd == "&& ("']],
  ["a && b || c", ["a && b || c"]],
  ["a ? b && c : d", ["a ? b && c : d"]],
])("splits %s into what must all be true", (expression, operands) => {
  expect(splitConjunction(expression)).toEqual(operands);
});
