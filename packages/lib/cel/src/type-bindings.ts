// What type parameters turned out to be while an expression is checked.
import { type CelType, dynType, isLessSpecific, isSameType } from "./types.js";

export class TypeBindings {
  constructor(private readonly bound: ReadonlyMap<string, CelType> = new Map()) {}

  /** The bindings under which all of `given` fit `wanted`; undefined when they do not. */
  assign(given: readonly CelType[], wanted: readonly CelType[]): TypeBindings | undefined {
    const attempt = new Attempt(new Map(this.bound));
    return attempt.fitAll(given, wanted) ? new TypeBindings(attempt.bound) : undefined;
  }

  /** With `settled`, parameters that are still open become dyn. */
  resolve(type: CelType, settled: boolean): CelType {
    const known = type.kind === "param" ? this.bound.get(type.name) : undefined;
    if (known !== undefined) return this.resolve(known, settled);
    if (type.kind === "param") return settled ? dynType : type;
    if (type.params.length === 0) return type;
    const params = type.params.map((param) => this.resolve(param, settled));
    return params.every((param, i) => param === type.params[i]) ? type : { ...type, params };
  }
}

class Attempt {
  constructor(readonly bound: Map<string, CelType>) {}

  fitAll(a: readonly CelType[], b: readonly CelType[]): boolean {
    return a.length === b.length && a.every((type, i) => this.#fit(type, b[i] as CelType));
  }

  #fit(a: CelType, b: CelType): boolean {
    if (b.kind === "param") {
      const { isValid, wasBound } = this.#bind(a, b);
      if (isValid) return true;
      if (wasBound) return false;
    }
    if (a.kind === "param") return this.#bind(b, a).isValid;
    if (isWild(a) || isWild(b)) return true;
    if (a.kind === "null") return isNullable(b);
    if (b.kind === "null") return isNullable(a);
    if (a.kind !== b.kind) return false;
    if (a.kind === "type") return true;
    return a.name === b.name && this.fitAll(a.params, b.params);
  }

  #bind(type: CelType, param: CelType): { isValid: boolean; wasBound: boolean } {
    if (type.kind === "param" && type.name === param.name) return { isValid: true, wasBound: true };
    const known = this.bound.get(param.name);
    if (known === undefined) {
      if (this.#occurs(param, type)) return { isValid: false, wasBound: false };
      this.bound.set(param.name, type);
      return { isValid: true, wasBound: false };
    }
    if (isSameType(type, known)) return { isValid: true, wasBound: true };
    if (!this.#fit(type, known)) return { isValid: false, wasBound: true };
    const general = isLessSpecific(type, known) ? type : known;
    if (!this.#occurs(param, general)) this.bound.set(param.name, general);
    return { isValid: true, wasBound: true };
  }

  #occurs(param: CelType, within: CelType): boolean {
    if (within.kind !== "param") return within.params.some((part) => this.#occurs(param, part));
    if (within.name === param.name) return true;
    const known = this.bound.get(within.name);
    return known !== undefined && this.#occurs(param, known);
  }
}

const isWild = ({ kind }: CelType): boolean => kind === "dyn" || kind === "error";

const isNullable = ({ kind }: CelType): boolean => ["null", "opaque", "struct", "duration", "timestamp"].includes(kind);
