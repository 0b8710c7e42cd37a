// Executes a syntax tree.
import { attempt, delay } from "@lenj/base";
import { childController } from "../cancellation.js";
import { FileError, resolvePath } from "../files.js";
import { LineReader, Pipe } from "../pipe.js";
import { inputOf } from "../process.js";
import { spawn } from "../spawn.js";
import { compileRegExp } from "../utilities/utility.js";
import { builtins, terminatedCode } from "./builtins.js";
import { Expander } from "./expander.js";
import { escapePattern, escapeRegExp, matchesPattern } from "./glob.js";
import { parseScript } from "./parser.js";
import { redirect } from "./redirect.js";
import { type Context, copyState, environmentOf, Jump } from "./state.js";
import { ShellError, type Statement } from "./syntax.js";

/** Commands take no virtual time, so an endless loop would stop the clock. After this many instant iterations, each further one waits. */
const instantIterationsMax = 200;
const iterationMs = 10;
/** `wait` and `kill` know this many of the latest background jobs. */
const jobsMax = 1_000;
/** Stops a file that sources itself. */
const evaluationDepthMax = 100;

/** Throws Jump, ShellError, or the reason of the signal. */
export async function execute(statement: Statement, context: Context): Promise<number> {
  const { state, signal, isCondition } = context;
  signal.throwIfAborted();
  const status = await dispatch(statement, context);
  const trap = state.pendingTrap;
  state.pendingTrap = undefined;
  if (trap !== undefined) await execute(parseScript(trap), context);
  state.status = status;
  const isFatal = status !== 0 && !isCondition && state.options.has("e") && ["simple", "test", "|", "subshell"].includes(statement.type);
  if (isFatal) throw new Jump("exit", status);
  return status;
}

/** The exit code of a shell that `error` ended. */
export function exitCodeOf(error: unknown, { signal, stderr }: Pick<Context, "signal" | "stderr">): number {
  if (signal.aborted) return terminatedCode;
  if (error instanceof Jump) return error.status;
  if (!(error instanceof ShellError || error instanceof FileError)) throw error;
  stderr(`sh: ${error.message}\n`);
  return 2;
}

const succeeds = async (statement: Statement, context: Context): Promise<boolean> =>
  (await execute(statement, { ...context, isCondition: true })) === 0;

async function dispatch(statement: Statement, context: Context): Promise<number> {
  switch (statement.type) {
    case "simple":
      return await runSimple(statement, context);
    case "test":
      return await runTest(statement, context);
    case "redirected":
      return await runRedirected(statement, context);
    case "list":
      for (const each of statement.statements) await execute(each, context);
      return context.state.status;
    case "&&":
      return (await succeeds(statement.left, context)) ? await execute(statement.right, context) : context.state.status;
    case "||":
      return (await succeeds(statement.left, context)) ? 0 : await execute(statement.right, context);
    case "|":
      return await runPipeline(statement.left, statement.right, context);
    case "not":
      return Number(await succeeds(statement.body, context));
    case "background":
      return startJob(statement.body, context);
    case "subshell":
      return await runSubshell(statement.body, context);
    case "if": {
      const branch = (await succeeds(statement.condition, context)) ? statement.body : statement.otherwise;
      return branch === undefined ? 0 : await execute(branch, context);
    }
    case "case":
      return await runCase(statement, context);
    case "while":
      return await runLoop(statement.body, context, () => succeeds(statement.condition, context));
    case "until":
      return await runLoop(statement.body, context, async () => !(await succeeds(statement.condition, context)));
    case "for": {
      const values = await new Expander(context, runSubshell).fields(statement.words);
      return await runLoop(statement.body, context, () => {
        const value = values.shift();
        if (value !== undefined) context.state.variables.set(statement.name, value);
        return value !== undefined;
      });
    }
  }
}

function runSubshell(body: Statement, context: Context): Promise<number> {
  const subshell = { ...context, state: copyState(context.state), onTerminate: undefined };
  return execute(body, subshell).catch((error: unknown) => exitCodeOf(error, context));
}

async function runSimple({ words, assignments }: Statement & { type: "simple" }, context: Context): Promise<number> {
  const { state } = context;
  const expander = new Expander(context, runSubshell);
  const [name, ...args] = await expander.fields(words);
  const assigned = name === undefined ? state.variables : new Map<string, string>();
  for (const [variable, word] of assignments) assigned.set(variable, await expander.text(word));
  context.signal.throwIfAborted();
  if (name === undefined) return expander.status;
  const aliased = expandAlias([name, ...args], assigned, context);
  if (aliased !== undefined) return await evaluate(aliased.script, { ...context, expanding: [...(context.expanding ?? []), aliased.name] });
  if (state.options.has("x")) context.stderr(`+ ${[name, ...args].join(" ")}\n`);
  if (name === "eval") return await evaluate(args.join(" "), context);
  if (name === "source" || name === ".") return await evaluate(expander.context.files.read(resolvePath(state.cwd, args[0] ?? "")), context);
  const builtin = builtins.get(name);
  // A container can bring a kill that knows its processes.
  const isReplaced = name === "kill" && state.jobs.size === 0 && "kill" in context.commands;
  if (builtin !== undefined && !isReplaced) return (await builtin(args, context, assigned)) ?? 0;
  const child = { ...expander.context, cwd: state.cwd, env: { ...environmentOf(state), ...Object.fromEntries(assigned) } };
  if (name !== "exec") return await spawn([name, ...args], { ...child, onTerminate: undefined });
  if (args.length === 0) throw new ShellError("exec: a command is required");
  throw new Jump("exit", await spawn(args, child));
}

/** The command as a script, if it begins with an alias, or with `time` and an alias. */
function expandAlias(
  fields: readonly string[],
  assigned: ReadonlyMap<string, string>,
  { state, expanding }: Context,
): { readonly name: string; readonly script: string } | undefined {
  const position = fields[0] === "time" ? 1 : 0;
  const name = fields[position] ?? "";
  const text = state.aliases.get(name);
  if (text === undefined || expanding?.includes(name)) return undefined;
  const quote = (field: string): string => `'${field.replaceAll("'", "'\\''")}'`;
  const assignments = [...assigned].map(([variable, value]) => `${variable}=${quote(value)}`);
  return { name, script: [...assignments, ...fields.slice(0, position), text, ...fields.slice(position + 1).map(quote)].join(" ") };
}

async function evaluate(script: string, context: Context): Promise<number> {
  const depth = (context.depth ?? 0) + 1;
  if (depth > evaluationDepthMax) throw new ShellError(`More than ${evaluationDepthMax} nested calls of eval or source`);
  const body = parseScript(script);
  return body.type === "list" && body.statements.length === 0 ? 0 : await execute(body, { ...context, depth });
}

/** One test of `[[ ... ]]`. */
async function runTest({ words }: Statement & { type: "test" }, context: Context): Promise<number> {
  const expander = new Expander(context, runSubshell);
  const args: string[] = [];
  for (const word of words) {
    const quote = args[1] === "=~" ? escapeRegExp : /^[=!]?=$/.test(args[1] ?? "") ? escapePattern : undefined;
    args.push(await expander.text(word, quote));
  }
  const [left = "", operator = "", right] = args;
  if (right === undefined || operator.startsWith("-"))
    return await spawn(["test", ...args], { ...context, cwd: context.state.cwd, env: {} });
  if (operator === "<" || operator === ">") return Number(!(operator === "<" ? left < right : left > right));
  if (operator !== "=~") return Number(matchesPattern(right, left) === (operator === "!="));
  return attempt(() => Number(!compileRegExp(right, "extended", "").test(left))) ?? 2;
}

async function runRedirected({ body, redirections }: Statement & { type: "redirected" }, outer: Context): Promise<number> {
  let context = outer;
  try {
    const expander = new Expander(outer, runSubshell);
    for (const each of redirections) {
      const target = await expander.text(each.target);
      context = redirect({ ...context, files: expander.context.files }, each, target);
    }
  } catch (error) {
    if (outer.state.options.has("e") && !outer.isCondition) throw error;
    return exitCodeOf(error, context);
  }
  return await execute(body, context);
}

async function runCase({ subject, branches }: Statement & { type: "case" }, context: Context): Promise<number> {
  const expander = new Expander(context, runSubshell);
  const text = await expander.text(subject);
  context.state.status = 0;
  for (const [pattern, body] of branches)
    if (matchesPattern(await expander.text(pattern, escapePattern), text)) return await execute(body, context);
  return 0;
}

async function runPipeline(left: Statement, right: Statement, context: Context): Promise<number> {
  const pipe = new Pipe();
  const writer = childController(context.signal);
  let hasReader = true;
  // As with SIGPIPE, the writer stops at its first write after the reader has exited.
  const stdout = (text: string): void => (hasReader ? pipe.write(text) : writer.abort());
  const writing = runSubshell(left, { ...context, stdout, signal: writer.signal }).finally(pipe.end);
  const reading = runSubshell(right, { ...context, stdin: new LineReader(pipe), terminal: undefined }).finally(() => {
    hasReader = false;
  });
  const [writerStatus, status] = await Promise.all([writing, reading]);
  writer.abort();
  return status || (context.state.options.has("P") ? writerStatus : 0);
}

function startJob(body: Statement, context: Context): number {
  const { variables, jobs } = context.state;
  const job = childController(context.signal);
  const kill = (): void => job.abort();
  const id = Number(variables.get("!") ?? 0) + 1;
  const exited = runSubshell(body, { ...context, stdin: new LineReader(inputOf("")), terminal: undefined, signal: job.signal });
  jobs.set(String(id), { exited: exited.finally(kill), kill, signal: job.signal });
  jobs.delete(String(id - jobsMax));
  variables.set("!", String(id));
  return 0;
}

async function runLoop(body: Statement, context: Context, advance: () => Promise<boolean> | boolean): Promise<number> {
  const { clock, signal } = context;
  let [status, instantIterations] = [0, 0];
  for (let startMs = clock.monotonicMs(); await advance(); startMs = clock.monotonicMs()) {
    try {
      status = await execute(body, context);
    } catch (error) {
      if (!(error instanceof Jump) || error.kind === "exit") throw error;
      status = 0;
      if (error.kind === "break") break;
    }
    if (clock.monotonicMs() - startMs < 1 && ++instantIterations > instantIterationsMax) await delay(clock, iterationMs, signal);
  }
  return status;
}
