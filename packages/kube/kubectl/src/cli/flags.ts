// Command-line flags in the syntax of spf13/pflag: -n x, -nx, -it, --name x, --name=x and --wait=false.
import { cut, messageOf, parseDurationNs } from "@lenj/base";
import { quote, unsupported } from "./errors.js";

/** Help texts by syntax: "-w, --watch" is a switch, "-o, --output=FORMAT" needs a value, and "--cascade[=background]" implies one. */
export type FlagTable = Readonly<Record<string, string>>;

interface Flag {
  readonly short: string | undefined;
  readonly name: string;
  /** The placeholder of a flag that needs a value. The values of N and DURATION are checked. */
  readonly placeholder: string | undefined;
  readonly implied: string | undefined;
}

export function flagsOf(table: FlagTable): Flag[] {
  return Object.keys(table).map((syntax) => {
    const [, short, name = "", placeholder, implied] = /^(?:-(\w), )?--([\w-]+)(?:=(.+)|\[=(\w+)\])?$/.exec(syntax) ?? [];
    return { short, name, placeholder, implied };
  });
}

export class CommandLine {
  readonly args: string[] = [];
  /** The words after "--". */
  readonly trailing: string[] = [];
  readonly #values = new Map<string, string[]>();

  constructor(words: readonly string[], table: FlagTable, commandPath: string) {
    const flags = flagsOf(table);
    const rest = [...words];
    const see = `See '${commandPath} --help' for usage.`;
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      const [, option, attached = ""] = /^(--[^=]*|-.)(.*)$/s.exec(word) ?? [];
      if (word === "--") this.trailing.push(...rest.splice(0));
      else if (option === undefined) this.args.push(word);
      else {
        const flag = flags.find(({ name, short }) => option === `--${name}` || option === `-${short}`);
        if (flag === undefined) throw unsupported(`the flag ${option}`, see);
        let value: string | undefined = flag.implied ?? "true";
        if (attached.startsWith("=")) value = attached.slice(1);
        else if (flag.placeholder !== undefined) value = attached || rest.shift();
        else if (attached !== "") rest.unshift(`-${attached}`);
        if (value === undefined)
          throw new Error(`flag needs an argument: ${option.length === 2 ? `'${flag.short}' in ` : ""}${option}\n${see}`);
        const problem = checkValue(flag, value);
        if (problem !== undefined)
          throw new Error(
            `invalid argument ${quote(value)} for "${flag.short ? `-${flag.short}, ` : ""}--${flag.name}" flag: ${problem}\n${see}`,
          );
        this.#values.set(flag.name, [...this.all(flag.name), value]);
      }
    }
  }

  /** Each flag as --NAME=VALUE. */
  format(): string[] {
    return [...this.#values].flatMap(([name, values]) => values.map((value) => `--${name}=${value}`));
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  /** Every value of a repeated flag. */
  all(name: string): string[] {
    return this.#values.get(name) ?? [];
  }

  /** Like `all`, and splits at commas. */
  list(name: string): string[] {
    return this.all(name).flatMap((value) => value.split(","));
  }

  /** Like `list`, and hides the flag from shared code that gives its name another meaning. */
  take(name: string): string[] {
    const values = this.list(name);
    this.#values.delete(name);
    return values;
  }

  /** The last value, unless it is empty. */
  text(name: string): string | undefined {
    return this.all(name).at(-1) || undefined;
  }

  is(name: string, fallback = false): boolean {
    return this.has(name) ? /^[t1]/i.test(this.text(name) ?? "") : fallback;
  }

  integer(name: string): number | undefined {
    return this.has(name) ? Number(this.text(name)) : undefined;
  }

  durationMs(name: string): number | undefined {
    return this.has(name) ? Number(parseDurationNs(this.text(name) ?? "")) / 1e6 : undefined;
  }

  require(name: string): string {
    const value = this.text(name);
    if (value === undefined) throw new Error(`required flag(s) "${name}" not set`);
    return value;
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const value = this.text(name);
    const chosen = choices.find((choice) => choice === value);
    if (value !== chosen) throw unsupported(`--${name}=${value}`, `Use one of: ${choices.join(", ")}.`);
    return chosen;
  }
}

function checkValue({ placeholder, implied }: Flag, value: string): string | undefined {
  const invalid = (parser: string): string => `strconv.${parser}: parsing ${quote(value)}: invalid syntax`;
  if (placeholder === "N" && !/^[-+]?\d+$/.test(value)) return invalid("ParseInt");
  if ((placeholder ?? implied) === undefined && !/^(true|false|[tf01])$/i.test(value)) return invalid("ParseBool");
  try {
    if (placeholder === "DURATION") parseDurationNs(value);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Parses KEY=VALUE words. `what` names them in the error. */
export function parsePairs(words: readonly string[], what: string): Record<string, string> {
  return Object.fromEntries(
    words.map((word) => {
      const [key, value] = cut(word, "=");
      if (key === "" || value === undefined) throw new Error(`invalid ${what}: ${word}`);
      return [key, value];
    }),
  );
}
