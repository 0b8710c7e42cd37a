// The jq command: its options, input and output.
import { messageOf } from "@lenj/base";
import { type Command, readAll } from "../process.js";
import { contentsOf, type Invocation, utility, withFailureCode } from "../utilities/utility.js";
import { compile } from "./compile.js";
import { type Filter, index, isObject, isTrue, type Value, type Variables } from "./values.js";

const longOptions = new Map(
  Object.entries({
    "--raw-output": "-r",
    "--join-output": "-j",
    "--compact-output": "-c",
    "--null-input": "-n",
    "--slurp": "-s",
    "--sort-keys": "-S",
    "--exit-status": "-e",
    "--monochrome-output": "-M",
  }),
);

/** Source: jq(1), INVOKING JQ. */
const exitCodes = { usage: 2, compile: 3, noOutput: 4, runtime: 5 };

export const jq: Command = withFailureCode("jq", exitCodes.usage, (caller) => {
  const [words, args] = [[...caller.args], [] as string[]];
  const variables = new Map<string, Value>([["$ENV", { ...caller.env }]]);
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === "--arg" || word === "--argjson") {
      const [name, text] = words.splice(0, 2);
      if (text === undefined) throw new Error(`${word} takes a name and a value`);
      variables.set(`$${name}`, word === "--arg" ? text : (JSON.parse(text) as Value));
    } else args.push(longOptions.get(word) ?? word);
  }
  return utility("rjcnsSeM", (invocation) => run(invocation, variables))({ ...caller, args });
});

async function run(invocation: Invocation, variables: Variables): Promise<number> {
  const { options, operands, stdout, stderr } = invocation;
  const fail = (error: unknown, code: number): number => {
    stderr(`jq: error: ${messageOf(error)}\n`);
    return code;
  };
  let filter: Filter;
  try {
    filter = compile(operands[0] ?? ".");
  } catch (error) {
    return fail(error, exitCodes.compile);
  }
  let code = options.has("e") ? exitCodes.noOutput : 0;
  for await (const input of inputsOf(invocation)) {
    try {
      for (const { value } of filter({ value: input }, variables)) {
        const isRaw = typeof value === "string" && (options.has("r") || options.has("j"));
        const text = isRaw ? value : JSON.stringify(value, options.has("S") ? sortKeys : undefined, options.has("c") ? 0 : 2);
        stdout(options.has("j") ? text : `${text}\n`);
        code = options.has("e") && !isTrue(value) ? 1 : 0;
      }
    } catch (error) {
      code = fail(error, exitCodes.runtime);
    }
  }
  return code;
}

const sortKeys = (_key: string, value: Value): Value =>
  isObject(value)
    ? Object.fromEntries(
        Object.keys(value)
          .sort()
          .map((key) => [key, index(value, key)]),
      )
    : value;

async function* inputsOf(invocation: Invocation): AsyncIterable<Value> {
  const { options, operands } = invocation;
  const chunks = contentsOf(invocation, operands.slice(1));
  if (options.has("n")) yield null;
  else if (options.has("s")) yield [...takeValues({ text: `${await readAll(chunks)}\n` }, true)];
  else {
    // The output of a watch never ends, so each value is handled when it is complete.
    const pending = { text: "" };
    for await (const chunk of chunks) {
      pending.text += chunk;
      yield* takeValues(pending, false);
    }
    yield* takeValues(pending, true);
  }
}

/** Removes the complete JSON values from the start of the text. */
function* takeValues(pending: { text: string }, isEnd: boolean): Iterable<Value> {
  const { text } = pending;
  const parse = (part: string): Value => {
    try {
      return JSON.parse(part) as Value;
    } catch {
      // The engines word their errors differently, and a replay must print the same text.
      throw new Error(`parse error: the input is not JSON: ${JSON.stringify(part.trim().slice(0, 40))}`);
    }
  };
  let [start, depth] = [0, 0];
  for (const { 0: token, index: at } of text.matchAll(/"(?:[^"\\]|\\.)*"?|[[\]{}]|[^\s"[\]{}]+/g)) {
    const end = at + token.length;
    depth += Number(token === "{" || token === "[") - Number(token === "}" || token === "]");
    if (depth > 0 || (end >= text.length - Number(text.endsWith("\\")) && !isEnd && token !== "}" && token !== "]")) continue;
    yield parse(text.slice(start, end));
    start = end;
  }
  pending.text = text.slice(start);
  if (isEnd && pending.text.trim() !== "") parse(pending.text);
}
