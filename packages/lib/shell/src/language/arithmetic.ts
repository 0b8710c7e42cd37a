// Evaluates `$((...))`.
import { ShellError } from "./syntax.js";

type Operators = Readonly<Record<string, (left: bigint, right: bigint) => bigint | boolean>>;

/** From the lowest precedence to the highest. */
const levels: readonly Operators[] = [
  { "||": (a, b) => a !== 0n || b !== 0n },
  { "&&": (a, b) => a !== 0n && b !== 0n },
  { "==": (a, b) => a === b, "!=": (a, b) => a !== b },
  { "<": (a, b) => a < b, "<=": (a, b) => a <= b, ">": (a, b) => a > b, ">=": (a, b) => a >= b },
  { "+": (a, b) => a + b, "-": (a, b) => a - b },
  { "*": (a, b) => a * b, "/": (a, b) => a / divisor(b), "%": (a, b) => a % divisor(b) },
];

function divisor(value: bigint): bigint {
  if (value === 0n) throw new ShellError("arithmetic expression: division by zero");
  return value;
}

export function evaluateArithmetic(expression: string, variables: ReadonlyMap<string, string>): bigint {
  const tokens: string[] = expression.match(/\w+|[<>=!]=|&&|\|\||\S/g) ?? [];
  const invalid = (): ShellError => new ShellError(`arithmetic expression: cannot evaluate "${expression}"`);

  function primary(): bigint {
    const token = tokens.shift() ?? "";
    if (token === "-") return -primary();
    if (token === "!") return BigInt(primary() === 0n);
    if (token === "(") return closedBy(")");
    const digits = /^[A-Za-z_]/.test(token) ? variables.get(token)?.trim() || "0" : token;
    if (!/^-?\d+$/.test(digits)) throw invalid();
    return BigInt(digits);
  }

  function binary(level: number): bigint {
    const operators = levels[level];
    if (operators === undefined) return primary();
    let value = binary(level + 1);
    while (Object.hasOwn(operators, tokens[0] ?? ""))
      value = BigInt.asIntN(64, BigInt(operators[tokens.shift() ?? ""]?.(value, binary(level + 1)) ?? 0));
    return value;
  }

  function closedBy(closing: string | undefined): bigint {
    const value = binary(0);
    if (tokens.shift() !== closing) throw invalid();
    return value;
  }

  return closedBy(undefined);
}
