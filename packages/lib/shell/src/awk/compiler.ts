// Compiles awk's rules and statements to closures.
import { formatValues } from "../utilities/format.js";
import { type Expression, Expressions } from "./expressions.js";
import { isTrue, toNumber, toText } from "./machine.js";

type Action = () => unknown;

export interface Rule {
  /** BEGIN, END, or empty for each line. */
  readonly phase: string;
  readonly pattern: Expression;
  readonly action: Action;
}

/** A loop cannot be interrupted, so a longer one is an error. */
const iterationsMax = 100_000;

export class Compiler extends Expressions {
  rules(): Rule[] {
    const rules: Rule[] = [];
    while (this.#skipSeparators() !== undefined) {
      const phase = this.take(/^(BEGIN|END)$/) ?? "";
      const pattern = this.tokens[0] === "{" ? () => 1 : this.expression();
      rules.push({ phase, pattern, action: this.tokens[0] === "{" ? this.#statement() : this.#print("print") });
    }
    return rules;
  }

  /** Returns the next token. */
  #skipSeparators(): string | undefined {
    while (this.take(/^[;\n]$/));
    return this.tokens[0];
  }

  #isAtStatementEnd(): boolean {
    return /^[;}\n]?$/.test(this.tokens[0] ?? "");
  }

  #statement(): Action {
    const { machine } = this;
    this.#skipSeparators();
    const keyword = this.take(/^(\{|if|for|printf?|next|exit)$/);
    if (keyword === undefined) return this.expression();
    if (keyword.startsWith("print")) return this.#print(keyword);
    if (keyword === "{") {
      const actions: Action[] = [];
      while (this.#skipSeparators() !== "}") actions.push(this.#statement());
      return this.closedBy("}", () => {
        for (const action of actions) if (machine.jump === undefined) action();
      });
    }
    if (keyword === "next" || keyword === "exit") {
      const code = this.#isAtStatementEnd() ? undefined : this.expression();
      return () => Object.assign(machine, { jump: keyword }, code && { exitCode: toNumber(code()) });
    }
    this.closedBy("(", undefined);
    const first = this.expression();
    if (keyword === "for") return this.#for(first);
    this.closedBy(")", undefined);
    const body = this.#statement();
    this.#skipSeparators();
    const otherwise = this.take("else") ? this.#statement() : undefined;
    return () => (isTrue(first()) ? body() : otherwise?.());
  }

  #for(first: Expression): Action {
    if (this.take("in")) {
      const [array, body] = [this.closedBy(")", this.machine.array(this.tokens.shift() ?? "")), this.#statement()];
      return () => {
        for (const key of [...array.keys()]) {
          first.set?.(key);
          body();
        }
      };
    }
    this.closedBy(";", undefined);
    const [condition, step, body] = [this.closedBy(";", this.expression()), this.closedBy(")", this.expression()), this.#statement()];
    return () => {
      first();
      for (let count = 0; this.machine.jump === undefined && isTrue(condition()); step()) {
        if (++count > iterationsMax) throw new Error(`a loop can have at most ${iterationsMax} iterations`);
        body();
      }
    };
  }

  #print(keyword: string): Action {
    const { machine } = this;
    const isCall = keyword === "printf" && this.take("(") !== undefined;
    this.isPrinting = !isCall;
    const items = this.#isAtStatementEnd() ? [this.field(() => 0)] : this.list();
    this.isPrinting = false;
    if (isCall) this.closedBy(")", undefined);
    return () => {
      const texts = items.map((item) => toText(item()));
      machine.write(
        keyword === "print" ? texts.join(machine.text("OFS")) + machine.text("ORS") : formatValues(texts.shift() ?? "", texts, toNumber),
      );
    };
  }
}
