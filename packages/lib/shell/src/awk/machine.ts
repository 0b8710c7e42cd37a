// The values, variables and fields of a running awk program.
import { compileRegExp } from "../utilities/utility.js";

/** Undefined is an unset variable. A string that looks like a number compares as one. */
export type Value = string | number | undefined;

export const toNumber = (value: Value): number => Number.parseFloat(`${value}`) || 0;
export const toText = (value: Value): string =>
  `${typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(6)) : (value ?? "")}`;
export const isNumeric = (value: Value): boolean => value === undefined || /^\s*[-+]?\.?\d[\d.]*(e[-+]?\d+)?\s*$/.test(`${value}`);
export const isTrue = (value: Value): boolean => (isNumeric(value) ? toNumber(value) !== 0 : value !== "");
export const toRegExp = (value: Value, flags = ""): RegExp => compileRegExp(toText(value), "awk", flags);

export class Machine {
  readonly variables = new Map<string, Value>(Object.entries({ FS: " ", OFS: " ", ORS: "\n", NR: 0 }));
  fields: string[] = [""];
  /** Set by `next` and `exit`, which skip the remaining statements. */
  jump: string | undefined;
  exitCode = 0;
  readonly #arrays = new Map<string, Map<string, Value>>();

  constructor(readonly write: (text: string) => void) {}

  text(name: string): string {
    return toText(this.variables.get(name));
  }

  array(name: string): Map<string, Value> {
    const array = this.#arrays.get(name) ?? new Map();
    this.#arrays.set(name, array);
    return array;
  }

  split(text: string, separator = this.text("FS")): string[] {
    if (separator === " " || text === "") return text.match(/\S+/g) ?? [];
    return text.split(separator.length === 1 ? separator : toRegExp(separator));
  }

  setField(index: number, text: string): void {
    if (index === 0) this.fields = [text, ...this.split(text)];
    else {
      this.fields[index] = text;
      this.fields[0] = this.fields.slice(1).join(this.text("OFS"));
    }
    this.variables.set("NF", this.fields.length - 1);
  }
}
