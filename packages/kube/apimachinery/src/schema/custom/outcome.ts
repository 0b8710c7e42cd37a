// Findings of a schema about a value, and how they become field errors.
//
// A junctor that fails shows the findings of the branch that fitted best, so each check that was made counts as well.
import { type FieldError, invalid, notSupported, quote, required, tooLong, tooMany, typeInvalid } from "../../field/field-error.js";
import { stringifyExactJSON } from "../exact-json.js";

export interface Finding {
  readonly message: string;
  /** Undefined for sentences about the whole value (oneOf, ranges of number types), which upstream reports without a path. */
  readonly path?: string;
  toFieldError(path: string): FieldError;
}

export class Outcome {
  readonly findings: Finding[] = [];
  /** How many checks were made; the more, the closer the value is to the schema. */
  checks = 0;

  get isValid(): boolean {
    return this.findings.length === 0;
  }

  add(finding: Finding): void {
    if (!this.findings.some(({ message }) => message === finding.message)) this.findings.push(finding);
  }

  merge(other: Outcome): void {
    for (const finding of other.findings) this.add(finding);
    this.checks += other.checks;
  }
}

export function toFieldErrors(outcome: Outcome, base: string): FieldError[] {
  return outcome.findings.map((finding) => {
    const name = (finding.path ?? "").replace(/^\./, "");
    if (finding.path === undefined || name === "") return finding.toFieldError(base === "" ? noPath : base);
    return finding.toFieldError(base === "" ? name : `${base}.${name}`);
  });
}

/** How Go prints a path that does not exist. */
export const noPath = "<nil>";

/** "spec.x in body", "in body" for the root. */
const inBody = (path: string): string => `${path} in body`;

export function plainFinding(message: string): Finding {
  return { message, toFieldError: () => invalid(noPath, "", message) };
}

export function typeFinding(path: string, expected: string, found: string): Finding {
  const message = `${inBody(path)} must be of type ${expected}: ${quote(found)}`;
  return { message, path, toFieldError: (at) => typeInvalid(at, found, message) };
}

/** A value that breaks a rule, with the rest of the sentence: "should match '^a+$'". */
export function valueFinding(path: string, value: unknown, rest: string): Finding {
  return sentenceFinding(path, value, `${inBody(path)} ${rest}`);
}

export function sentenceFinding(path: string, value: unknown, message: string): Finding {
  return { message, path, toFieldError: (at) => invalid(at, value ?? "", message) };
}

export function requiredFinding(path: string): Finding {
  return { message: `${inBody(path)} is required`, path, toFieldError: (at) => required(at) };
}

export function tooLongFinding(path: string, max: number): Finding {
  return { message: `${inBody(path)} should be at most ${max} chars long`, path, toFieldError: (at) => tooLong(at, max) };
}

export function tooManyFinding(path: string, what: "items" | "properties", counts: { actual: number; max: number }): Finding {
  const { actual, max } = counts;
  return { message: `${inBody(path)} should have at most ${max} ${what}`, path, toFieldError: (at) => tooMany(at, actual, max) };
}

export function enumFinding(path: string, value: unknown, allowed: readonly unknown[]): Finding {
  const texts = allowed.map((item) => (typeof item === "string" ? item : stringifyExactJSON(item)));
  return {
    message: `${inBody(path)} should be one of [${texts.join(" ")}]`,
    path,
    toFieldError: (at) => notSupported(at, value, texts),
  };
}
