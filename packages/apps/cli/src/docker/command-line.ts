// Reads the flags of a `docker` command as Docker does. Pure.
import { parseArgs } from "node:util";

/** A failure with Docker's words and exit code. */
export class DockerError extends Error {
  constructor(
    message: string,
    readonly exitCode = 1,
  ) {
    super(message);
  }
}

export const daemonError = (text: string): DockerError => new DockerError(`Error response from daemon: ${text}`);

/** Docker itself ends with 125 if it does not understand a command. */
export const refusal = (what: string, advice: string): DockerError =>
  new DockerError(`docker: Lenj does not support ${what}. ${advice}`, 125);

export interface CommandLine {
  /** By long name. A flag without a value has "true" or "false". */
  readonly flags: Readonly<Record<string, readonly string[]>>;
  readonly operands: readonly string[];
  /** The flags as words, for the real Docker. */
  readonly flagWords: readonly string[];
  /** Those that the syntax lacks, as they were written. */
  readonly others: readonly string[];
}

/** `syntax` is like "all,a filter,f=": "=" marks a flag with a value. With `hasCommand`, the flags end at the first operand. */
export function parseCommandLine(args: readonly string[], syntax: string, hasCommand = false): CommandLine {
  const entries = [...syntax.matchAll(/([\w-]+)(?:,(\w))?(=?)/g)].map(([, name = "", short, equals]) => ({ name, short, equals }));
  const options = Object.fromEntries(
    entries.map(({ name, short, equals }) => [name, { type: equals ? "string" : "boolean", ...(short && { short }) } as const]),
  );
  const respell = (arg: string): string =>
    entries.reduce((word, { name, short }) => word.replace(RegExp(`^-${short}=`), `--${name}=`), arg);
  const flags: Record<string, string[]> = {};
  const [operands, flagWords, others]: [string[], string[], string[]] = [[], [], []];
  for (const token of parseArgs({ args: args.map(respell), options, strict: false, tokens: true }).tokens) {
    if (token.kind === "option-terminator") continue;
    if (token.kind === "positional") {
      operands.push(...args.slice(token.index, hasCommand ? undefined : token.index + 1));
      if (hasCommand) break;
      continue;
    }
    const { name, rawName, value } = token;
    const type = Object.hasOwn(options, name) ? options[name]?.type : undefined;
    if (type === undefined || (type === "string" && value === undefined)) others.push(rawName);
    else flags[name] = [...(flags[name] ?? []), value ?? "true"];
    flagWords.push(value === undefined ? rawName : `--${name}=${value}`);
  }
  return { flags, operands, flagWords, others };
}

export const valueOf = ({ flags }: CommandLine, name: string): string | undefined => flags[name]?.at(-1);
export const isSet = (line: CommandLine, name: string): boolean => /^(1|t|true)$/i.test(valueOf(line, name) ?? "");

/** Throws DockerError for unknown flags, and for those of Docker's that are `unsupported`. */
export function checkFlags({ flags, others }: CommandLine, command: string, unsupported: readonly string[] = []): void {
  const flag = others[0] ?? unsupported.filter((name) => name in flags).map((name) => `--${name}`)[0];
  if (flag !== undefined)
    throw refusal(`this use of ${flag} in \`docker ${command}\` for its nodes`, "Remove the flag, or check its value.");
}
