// Utilities that print their arguments or their environment.
import type { Command } from "../process.js";
import { formatValues } from "./format.js";
import { formatLines, parseInteger, unescapeText, utility } from "./utility.js";

const sequenceLengthMax = 1_000_000;

/** Interprets backslash escapes, as dash does. */
export const echo: Command = ({ args, stdout }) => {
  stdout(unescapeText(args[0] === "-n" ? args.slice(1).join(" ") : `${args.join(" ")}\n`));
  return 0;
};

export const printf: Command = ({ args: [format, ...values], stdout }) => {
  if (format === undefined) throw new Error("missing operand");
  let countBefore: number;
  do {
    countBefore = values.length;
    stdout(formatValues(unescapeText(format), values, (text) => (/^-?\d*\.\d+$/.test(text) ? Number(text) : parseInteger(text))));
  } while (values.length > 0 && values.length < countBefore);
  return 0;
};

export const seq: Command = ({ args, stdout }) => {
  const [first = 1, step = 1] = args.slice(0, -1).map(parseInteger);
  const length = Math.floor((parseInteger(args.at(-1)) - first) / step) + 1;
  if (!(length <= sequenceLengthMax)) throw new Error(`at most ${sequenceLengthMax} numbers are supported`);
  stdout(formatLines(Array.from({ length }, (_, index) => first + index * step)));
  return 0;
};

export const printenv: Command = utility("", ({ operands, env, stdout }) => {
  const values = operands.filter((name) => Object.hasOwn(env, name)).map((name) => env[name]);
  stdout(formatLines(operands.length === 0 ? Object.entries(env).map((entry) => entry.join("=")) : values));
  return values.length === operands.length ? 0 : 1;
});

export const hostname: Command = utility("", ({ env, stdout }) => stdout(`${env["HOSTNAME"] ?? "localhost"}\n`));

/** The time zone is UTC. */
export const date: Command = utility("u", ({ operands: [format = "+%a %b %e %T %Z %Y"], clock, stdout }) => {
  if (!format.startsWith("+")) throw new Error(`invalid date '${format}'`);
  const now = new Date(clock.wallMs());
  const iso = now.toISOString();
  const [weekday, , month] = now.toUTCString().split(/,? /);
  const numbers = iso.split(/\D/);
  const fields = new Map([..."YmdHMS"].map((letter, index) => [letter, numbers[index]]))
    .set("a", weekday)
    .set("b", month)
    .set("e", String(now.getUTCDate()).padStart(2))
    .set("s", String(Math.floor(now.getTime() / 1_000)))
    .set("F", iso.slice(0, 10))
    .set("T", iso.slice(11, 19))
    .set("y", iso.slice(2, 4))
    .set("R", iso.slice(11, 16))
    .set("z", "+0000")
    .set("Z", "UTC")
    .set("%", "%");
  stdout(`${format.slice(1).replace(/%(.)/g, (directive, letter: string) => fields.get(letter) ?? directive)}\n`);
});
