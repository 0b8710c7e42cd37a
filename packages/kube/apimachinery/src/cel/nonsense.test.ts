// Whatever people write: it compiles or is refused, and what compiles has a value or an error of its own.
import { CelCompileError, compile, createEnvironment, dynType, intType, listType } from "./index.js";

const environment = createEnvironment({ variables: { data: dynType, n: intType, list: listType(intType) } });
const data = { data: { a: 1, b: [1, "x", null], c: { d: 2.5 } }, n: 5, list: [3, 1, 2] };

const values = [
  ..."data data.a data.b data.c.d data.x n list 0 -1 2.5 7u 'a' '' null true [] {} [1,'x'] {'a':1} dyn(1) dyn('a') dyn([1]) optional.none()".split(
    " ",
  ),
  ..."duration('1s') timestamp('2024-01-01T00:00:00Z') quantity('1Ki') ip('::1') cidr('10.0.0.0/8') semver('1.2.3') type(1) b'x'".split(
    " ",
  ),
];
const operators = "+ - * / % == != < <= > >= in && ||".split(" ");
const members = [
  ...".size() .a .b[0] [0] ['a'] [?0] .?a .all(x,x>0) .exists(x,x==1) .map(x,x+1) .filter(x,x) .sort() .sum() .max() .distinct()".split(
    " ",
  ),
  ...".flatten() .join(',') .split('a') .matches('a') .find('[a-z]') .format([1]) .slice(0,1) .indexOf('a') .getHours() .hasValue()".split(
    " ",
  ),
];
const wrappers = "size int uint double string bool bytes duration timestamp type quantity ip url has sets.contains lists.range".split(" ");

function generator(seed: number): (length: number) => number {
  let state = seed;
  return (length) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % length;
  };
}

it("never fails in a way of its own", () => {
  const next = generator(1);
  const pick = (list: readonly string[]): string => list[next(list.length)] as string;
  const make = (depth: number): string => {
    if (depth === 0) return pick(values);
    switch (next(4)) {
      case 0:
        return `(${make(depth - 1)} ${pick(operators)} ${make(depth - 1)})`;
      case 1:
        return make(depth - 1) + pick(members);
      case 2:
        return `${pick(wrappers)}(${make(depth - 1)})`;
      default:
        return next(8) === 0 ? make(depth - 1).slice(1) : make(depth - 1);
    }
  };
  let compiled = 0;
  for (let i = 0; i < 4_000; i++) {
    const source = make(1 + next(3));
    try {
      const program = compile(source, environment);
      compiled++;
      const { value, error, cost } = program.evaluate(data);
      if ((value === undefined) === (error === undefined) || !(cost >= 0) || !(program.cost.max >= 0))
        throw new Error(`odd outcome of ${source}`);
    } catch (error) {
      if (!(error instanceof CelCompileError)) throw new Error(`failed: ${source}`, { cause: error });
    }
  }
  expect(compiled).toBeGreaterThan(500);
});
