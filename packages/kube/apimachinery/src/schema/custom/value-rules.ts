// Holds values of custom resources against their schema.
//
// Owns:  the compiled form of a schema.
// Not:   uniqueness in lists (list-types.ts), metadata (embedded.ts), rules in CEL.
// V1. Every finding is reported, in upstream's words, also where those are odd: clients and people match on them.
// V2. On update, what did not change is not reported (ratcheting). That does not apply within allOf, anyOf, oneOf and not.
// Source: k8s.io/kube-openapi pkg/validation/validate, k8s.io/apiextensions-apiserver pkg/apiserver/validation.

import { formatGoFloat } from "@lenj/base";
import { equalJSON } from "@lenj/cel";
import { compilePattern } from "@lenj/cel/pattern";
import { type FieldError, quote } from "../../field/field-error.js";
import type { Correlated } from "./correlated.js";
import { formatCheck } from "./formats.js";
import {
  enumFinding,
  type Finding,
  Outcome,
  plainFinding,
  requiredFinding,
  sentenceFinding,
  toFieldErrors,
  tooLongFinding,
  tooManyFinding,
  typeFinding,
  valueFinding,
} from "./outcome.js";
import { additionalOf, itemsOf, type JSONSchemaProps } from "./props.js";

export interface ValueValidation {
  /** `base` is the path of the value; "" for a whole object. With `before`, unchanged parts may stay as they are. */
  validate(value: unknown, base: string, before?: Correlated): FieldError[];
}

/** `isForDefault`: upstream checks a default with the schema as written, so int-or-string means nothing and every format counts. */
export function createValueValidation(props: JSONSchemaProps, isForDefault = false): ValueValidation {
  const node = new SchemaNode(props, isForDefault);
  return { validate: (value, base, before) => toFieldErrors(node.validateTracked(value, "", before), base) };
}

type Numeric = number | bigint;

class SchemaNode {
  readonly #props: JSONSchemaProps;
  readonly #types: readonly string[];
  readonly #format: string;
  readonly #items: SchemaNode | undefined;
  #builtProperties: ReadonlyMap<string, SchemaNode> | undefined;
  readonly #additional: SchemaNode | undefined;
  readonly #allOf: readonly SchemaNode[];
  readonly #anyOf: readonly SchemaNode[];
  readonly #oneOf: readonly SchemaNode[];
  readonly #not: SchemaNode | undefined;

  constructor(
    props: JSONSchemaProps,
    private readonly isForDefault = false,
  ) {
    const items = itemsOf(props);
    const additional = additionalOf(props);
    this.#props = props;
    this.#types = props["x-kubernetes-int-or-string"] === true && !isForDefault ? ["integer", "string"] : props.type ? [props.type] : [];
    this.#format = isForDefault ? (props.format ?? "") : knownFormat(props.format ?? "", this.#types);
    this.#items = items && new SchemaNode(items, isForDefault);
    this.#additional = additional && new SchemaNode(additional, isForDefault);
    this.#allOf = (props.allOf ?? []).map((branch) => new SchemaNode(branch));
    this.#anyOf = (props.anyOf ?? []).map((branch) => new SchemaNode(branch));
    this.#oneOf = (props.oneOf ?? []).map((branch) => new SchemaNode(branch));
    this.#not = props.not && new SchemaNode(props.not);
  }

  /** Built on first use: an object sets few of the thousands of fields that a schema can have. */
  get #properties(): ReadonlyMap<string, SchemaNode> {
    this.#builtProperties ??= new Map(
      Object.entries(this.#props.properties ?? {}).map(([name, child]) => [name, new SchemaNode(child, this.isForDefault)]),
    );
    return this.#builtProperties;
  }

  /** As validate; findings about an unchanged value are dropped. */
  validateTracked(value: unknown, path: string, before: Correlated | undefined): Outcome {
    const outcome = this.validate(value, path, before);
    if (before === undefined || outcome.isValid || !before.isUnchanged) return outcome;
    const silent = new Outcome();
    silent.checks = outcome.checks;
    return silent;
  }

  validate(value: unknown, path: string, before?: Correlated): Outcome {
    const outcome = new Outcome();
    if (value === null || value === undefined) {
      outcome.checks = 1;
      if (this.#types.length > 0 && this.#props.nullable !== true) outcome.add(typeFinding(path, this.#types.join(","), "null"));
      this.#checkEnum(null, path, outcome);
      return outcome;
    }
    if (this.#types.length > 0 || this.#format !== "") {
      const finding = this.#typeFinding(value, path);
      if (finding === undefined) outcome.checks++;
      else outcome.add(finding);
      outcome.checks++;
    }
    this.#checkJunctors(value, path, outcome);
    if (typeof value === "string") this.#checkString(value, path, outcome);
    else if (typeof value === "number" || typeof value === "bigint") this.#checkNumber(value, path, outcome);
    else if (Array.isArray(value)) this.#checkList(value, path, { before, outcome });
    this.#checkEnum(value, path, outcome);
    outcome.checks++;
    if (typeof value === "object" && !Array.isArray(value)) {
      this.#checkObject(value as Record<string, unknown>, path, { before, outcome });
      outcome.checks++;
    }
    outcome.checks++;
    return outcome;
  }

  #typeFinding(value: unknown, path: string): Finding | undefined {
    const [type, format] = typeOf(value);
    const isText = typeof value === "string" || Array.isArray(value);
    const isNumberType = this.#types.includes("number") || this.#types.includes("integer");
    const fits =
      this.#types.includes(type) ||
      (type === "integer" && this.#types.includes("number")) ||
      (type === "number" && this.#types.includes("integer") && isNearlyInteger(value as number));
    if (this.#format !== "" && !isText && !fits && format !== this.#format) return typeFinding(path, this.#format, format);
    // Texts and lists with a format are left to the format, which looks at texts only.
    if (this.#format !== "" && isText && !isNumberType) return undefined;
    return fits ? undefined : typeFinding(path, this.#types.join(","), type);
  }

  #checkEnum(value: unknown, path: string, outcome: Outcome): void {
    const allowed = this.#props.enum ?? [];
    if (allowed.length > 0 && (value === null || !allowed.some((item) => isEnumItem(item, value))))
      outcome.add(enumFinding(path, value, allowed));
  }

  #checkJunctors(value: unknown, path: string, outcome: Outcome): void {
    if (this.#anyOf.length > 0) this.#checkAnyOf(value, path, outcome);
    if (this.#oneOf.length > 0) this.#checkOneOf(value, path, outcome);
    if (this.#allOf.length > 0) {
      let valid = 0;
      for (const branch of this.#allOf) {
        const result = branch.validate(value, path);
        if (result.isValid) valid++;
        outcome.merge(result);
      }
      const none = valid === 0 ? ". None validated" : "";
      if (valid !== this.#allOf.length) outcome.add(plainFinding(`${quote(path)} must validate all the schemas (allOf)${none}`));
    }
    if (this.#not?.validate(value, path).isValid === true) outcome.add(plainFinding(`${quote(path)} must not validate the schema (not)`));
    outcome.checks += 2;
  }

  #checkAnyOf(value: unknown, path: string, outcome: Outcome): void {
    let best: Outcome | undefined;
    for (const branch of this.#anyOf) {
      const result = branch.validate(value, path);
      if (result.isValid) return outcome.merge(result);
      if (best === undefined || result.checks > best.checks) best = result;
    }
    outcome.add(plainFinding(`${quote(path)} must validate at least one schema (anyOf)`));
    if (best !== undefined) outcome.merge(best);
  }

  #checkOneOf(value: unknown, path: string, outcome: Outcome): void {
    const results = this.#oneOf.map((branch) => branch.validate(value, path));
    const valid = results.filter((result) => result.isValid);
    if (valid.length === 1) return outcome.merge(valid[0] as Outcome);
    const found = valid.length === 0 ? "Found none valid" : `Found ${valid.length} valid alternatives`;
    outcome.add(plainFinding(`${quote(path)} must validate one and only one schema (oneOf). ${found}`));
    if (valid.length > 0) return;
    outcome.merge(results.reduce((best, result) => (result.checks > best.checks ? result : best)));
  }

  #checkString(value: string, path: string, outcome: Outcome): void {
    const finding = this.#stringFinding(value, path);
    if (finding !== undefined) outcome.add(finding);
    outcome.checks++;
    const isFormat = this.#format === "" ? undefined : formatCheck(this.#format);
    if (isFormat === undefined) return;
    if (!isFormat(value)) outcome.add(typeFinding(path, this.#format, value));
    outcome.checks++;
  }

  /** Only the first broken rule of a string is told. */
  #stringFinding(value: string, path: string): Finding | undefined {
    const { maxLength, minLength, pattern } = this.#props;
    if (maxLength !== undefined && lengthOf(value) > maxLength) return tooLongFinding(path, maxLength);
    if (minLength !== undefined && lengthOf(value) < minLength)
      return valueFinding(path, value, `should be at least ${minLength} chars long`);
    if (!pattern) return undefined;
    try {
      return compilePattern(pattern).test(value) ? undefined : valueFinding(path, value, `should match '${pattern}'`);
    } catch (error) {
      return valueFinding(path, value, `should match '${pattern}, but pattern is invalid: ${(error as Error).message}'`);
    }
  }

  #checkNumber(value: Numeric, path: string, outcome: Outcome): void {
    const { multipleOf, maximum, minimum, exclusiveMaximum = false, exclusiveMinimum = false } = this.#props;
    const range = this.#rangeFinding(value, "Checked", path);
    if (range !== undefined) outcome.add(range);
    if (multipleOf !== undefined) {
      const { limit, text } = this.#bound(value, multipleOf, { name: "MultipleOf", path, outcome });
      if (limit <= 0) outcome.add(sentenceFinding(path, limit, `factor MultipleOf declared for ${path} must be positive: ${text}`));
      else if (!isMultiple(value, limit)) outcome.add(valueFinding(path, value, `should be a multiple of ${text}`));
    }
    if (minimum !== undefined) {
      const { limit, text } = this.#bound(value, minimum, { name: "Minimum boundary", path, outcome });
      if (exclusiveMinimum ? value <= limit : value < limit)
        outcome.add(valueFinding(path, value, `should be greater than ${exclusiveMinimum ? "" : "or equal to "}${text}`));
    }
    if (maximum !== undefined) {
      const { limit, text } = this.#bound(value, maximum, { name: "Maximum boundary", path, outcome });
      if (exclusiveMaximum ? value >= limit : value > limit)
        outcome.add(valueFinding(path, value, `should be less than ${exclusiveMaximum ? "" : "or equal to "}${text}`));
    }
    outcome.checks += 2;
  }

  /** Bounds of whole numbers count as whole numbers, 1.5 as 1, unless the schema's own type refuses them. */
  #bound(value: Numeric, given: number, at: { name: string; path: string; outcome: Outcome }): { limit: number; text: string } {
    const wrong = this.#rangeFinding(given, at.name, at.path);
    if (wrong !== undefined) at.outcome.add(wrong);
    if (wrong !== undefined || (typeof value === "number" && !isInt64(value))) return { limit: given, text: formatGoFloat(given) };
    // Beyond 64 bits, Go on amd64 gets the smallest integer.
    const limit = Math.abs(given) < 2 ** 63 ? Math.trunc(given) : -(2 ** 63);
    return { limit, text: String(BigInt(limit)) };
  }

  /** Whether a number fits the type that the schema names, which upstream asks apart from whether it has that type. */
  #rangeFinding(value: Numeric, name: string, path: string): Finding | undefined {
    const type = this.#types.length === 1 ? this.#types[0] : undefined;
    let fits = true;
    if (type === "integer" && this.#format === "int32") fits = isWhole(value) && value >= -(2 ** 31) && value < 2 ** 31;
    else if (type === "integer") fits = typeof value === "bigint" || isInt64(value);
    else if (type === "number" && this.#format === "float") fits = Number.isFinite(Math.fround(Number(value)));
    const format = knownFormat(this.#format, this.#types) === "" ? "(default format)" : `with format ${this.#format}`;
    return fits ? undefined : plainFinding(`${name} value must be of type ${type} ${format} in ${path}`);
  }

  #checkList(value: readonly unknown[], path: string, { before, outcome }: Progress): void {
    const { minItems, maxItems, uniqueItems } = this.#props;
    const items = this.#items;
    if (items !== undefined)
      value.forEach((item, i) => void outcome.merge(items.validateTracked(item, `${path}[${i}]`, before?.element(i))));
    if (minItems !== undefined && value.length < minItems)
      outcome.add(valueFinding(path, value.length, `should have at least ${minItems} items`));
    if (maxItems !== undefined && value.length > maxItems)
      outcome.add(tooManyFinding(path, "items", { actual: value.length, max: maxItems }));
    if (uniqueItems === true && value.some((item, i) => value.slice(0, i).some((earlier) => equalJSON(earlier, item))))
      outcome.add(valueFinding(path, undefined, "shouldn't contain duplicates"));
    outcome.checks += 2;
  }

  #checkObject(value: Record<string, unknown>, path: string, { before, outcome }: Progress): void {
    const { minProperties, maxProperties, required = [], additionalProperties } = this.#props;
    const keys = Object.keys(value);
    if (minProperties !== undefined && keys.length < minProperties)
      outcome.add(valueFinding(path, keys.length, `should have at least ${minProperties} properties`));
    if (maxProperties !== undefined && keys.length > maxProperties)
      outcome.add(tooManyFinding(path, "properties", { actual: keys.length, max: maxProperties }));
    for (const key of keys) {
      const property = this.#properties.get(key);
      // Another version's apiVersion is no change that the client made.
      const child = path === "" && (key === "kind" || key === "apiVersion") ? undefined : before?.field(key);
      if (property !== undefined) outcome.merge(property.validateTracked(value[key], path === "" ? key : `${path}.${key}`, child));
      else if (this.#additional !== undefined) outcome.merge(this.#additional.validateTracked(value[key], `${path}.${key}`, child));
      else if (additionalProperties === false) outcome.add(sentenceFinding(path, key, `${path}.${key} in body is a forbidden property`));
    }
    for (const key of required) if (!Object.hasOwn(value, key)) outcome.add(requiredFinding(`${path}.${key}`));
  }
}

interface Progress {
  readonly before: Correlated | undefined;
  readonly outcome: Outcome;
}

/** Formats that do not fit the type are ignored. */
function knownFormat(format: string, types: readonly string[]): string {
  const type = types.length === 1 ? types[0] : "";
  if (type === "" || type === "string") return formatCheck(format) === undefined ? "" : format;
  if (type === "integer") return format === "int32" || format === "int64" ? format : "";
  if (type === "number") return format === "float" || format === "double" ? format : "";
  return "";
}

function typeOf(value: unknown): [type: string, format: string] {
  if (Array.isArray(value)) return ["array", ""];
  if (typeof value === "bigint") return ["integer", "int64"];
  if (typeof value === "number") return isInt64(value) ? ["integer", "int64"] : ["number", "float64"];
  if (typeof value === "boolean") return ["boolean", ""];
  return [typeof value, ""];
}

function isInt64(value: number): boolean {
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63;
}

function isWhole(value: unknown): boolean {
  return typeof value === "bigint" || Number.isInteger(value);
}

function isMultiple(value: Numeric, factor: number): boolean {
  if (typeof value === "bigint") return value % BigInt(factor) === 0n;
  if (isInt64(value) && Number.isInteger(factor)) return value % factor === 0;
  return isNearlyInteger(factor < 1 ? (1 / factor) * value : value / factor);
}

/** Kubernetes allows a relative error, so 19.99 is a multiple of 0.01. */
function isNearlyInteger(value: number): boolean {
  const rounded = Math.round(value);
  return Math.abs(value) < 2 ** 53 && (value === rounded || Math.abs(value - rounded) < 1e-9 * Math.abs(rounded));
}

/** Kubernetes converts a value to the type of the enum's item first: 1.5 becomes 1, and 97 becomes "a". */
function isEnumItem(item: unknown, value: unknown): boolean {
  if (typeof value !== "number") return equalJSON(item, value);
  if (typeof item === "string") return isInt64(value) && [...item].length === 1 && item.codePointAt(0) === value;
  return equalJSON(item, isWhole(item) ? Math.trunc(value) || 0 : value);
}

/** In characters, as people count. */
function lengthOf(text: string): number {
  let length = text.length;
  for (let i = 0; i < text.length - 1; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0xd800 && unit < 0xdc00) length--;
  }
  return length;
}
