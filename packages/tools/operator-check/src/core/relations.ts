// What stays the same about values that differ in each run: a password is equal to its copy, and to what it was a step earlier.
import { getOrInsert } from "@lenj/base";
import { decodeBase64, decodeUTF8, isUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { type State, separator } from "./state.js";

export interface Place {
  readonly subject: string;
  readonly path: string;
}

export interface Relation {
  readonly type: keyof typeof relations;
  readonly field: Place;
  readonly other: Place;
  /** `other` has its value after the previous step. It may then be the field itself. */
  readonly isEarlier: boolean;
}

/** The states of one run after a step, and after the one before. */
export interface Sample {
  readonly state: State;
  readonly previous?: State | undefined;
}

/** A shorter text may recur by chance, or occur within a word. */
const distinctLengthMin = 6;
const digestLengthMin = 8;

/** A value as it is, and decoded if it is base64, as in a Secret. */
function formsOf(value: string): string[] {
  const bytes = /^([\w+/]{4})*([\w+/]{2}==|[\w+/]{3}=)?$/.test(value) ? decodeBase64(value) : undefined;
  return bytes !== undefined && isUTF8(bytes) ? [value, decodeUTF8(bytes)] : [value];
}

/** The base64 within a text, such as the `auth` of a registry's credentials. */
const decodeParts = (text: string): string[] =>
  (text.match(/[A-Za-z\d+/]{11,}={0,2}/g) ?? []).flatMap((part) => (part === text ? [] : formsOf(part).slice(1)));

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** A password with punctuation is escaped in a URL, in a quoted string and in XML. */
const unescapedFormsOf = (text: string): string[] =>
  [
    text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16))),
    text.replace(/\\(?:u([0-9a-f]{4})|(\W))/gi, (_, hex, sign) => sign ?? String.fromCharCode(Number.parseInt(hex, 16))),
    text.replace(/&(?:#(\d+)|(amp|lt|gt|quot|apos));/g, (_, code, name) => entities[name] ?? String.fromCharCode(Number(code))),
  ].filter((form) => form !== text);

type Forms = readonly string[];
const hasWord = (text: string, word: string): boolean =>
  word !== "" && text.includes(word) && new RegExp(`(?<![A-Za-z\\d])${word.replace(/\W/g, "\\$&")}(?![A-Za-z\\d])`).test(text);
const contains = (a: Forms, b: Forms): boolean =>
  a.some((x) => b.some((y) => (y.length < distinctLengthMin ? hasWord(x, y) : x.includes(y))));
const digestsOf = (forms: Forms): string[] =>
  forms.flatMap((form) =>
    (["sha256", "sha1", "sha512"] as const).map((name) => createHash(name).update(form).digest("hex").slice(0, digestLengthMin)),
  );

const dayMs = 86_400_000;
const timeOf = (text: string): number =>
  /^\d{10}$/.test(text) ? 1_000 * Number(text) : /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;

/** By how a report describes the expected value. */
const relations = {
  "equal to": (a: Forms, b: Forms): boolean => a.some((form) => b.includes(form)),
  containing: (a: Forms, b: Forms): boolean => contains(a, b) || contains([...a.flatMap(decodeParts), ...a.flatMap(unescapedFormsOf)], b),
  "part of": (a: Forms, b: Forms): boolean => contains(b, a),
  "a hash of": (a: Forms, b: Forms): boolean => a.some((form) => /[0-9a-f]{8}/.test(form)) && contains(a, digestsOf(b)),
  // A number may be a time, which a quick run repeats, but not if it moves by days.
  "other than": ([a = ""]: Forms, [b = ""]: Forms): boolean =>
    /^[\d.:TZ+ -]+$/.test(a + b) ? Math.abs(timeOf(a) - timeOf(b)) > dayMs : a !== b && a.length >= distinctLengthMin,
} as const;

const valueAt = (state: State | undefined, { subject, path }: Place): string | undefined =>
  state?.[subject]?.fields[path] ?? state?.[subject]?.masked[path];

const operandsOf = ({ field, other, isEarlier }: Relation, { state, previous }: Sample): (string | undefined)[] => [
  valueAt(state, field),
  valueAt(isEarlier ? previous : state, other),
];

/** The strongest relation of each varying field with each other field that holds in every sample. */
export function learnRelations(varying: readonly Place[], samples: readonly Sample[]): Relation[] {
  const forms = new Map<string, string[]>();
  const test = (type: Relation["type"], operands: readonly (string | undefined)[]): boolean => {
    const [a, b] = operands.map((value) => (value ? getOrInsert(forms, value, () => formsOf(value)) : undefined));
    return a !== undefined && b !== undefined && relations[type](a, b);
  };
  // A text may have both "1" and "2" among its fixed words.
  const isCoincidence = (relation: Relation): boolean => {
    const pairs = samples.map((sample) => operandsOf(relation, sample));
    const isShort = pairs.flat().some((value = "") => value.length < distinctLengthMin);
    return relation.type !== "equal to" && isShort && pairs.every(([a]) => pairs.every(([, b]) => test(relation.type, [a, b])));
  };
  const holds = (relation: Relation): boolean =>
    samples.every((sample) => test(relation.type, operandsOf(relation, sample))) && !isCoincidence(relation);
  const varyingIn = (time: keyof Sample, part: "fields" | "masked"): Place[] =>
    Object.entries(samples[0]?.[time] ?? {})
      .flatMap(([subject, entry]) => Object.keys(entry[part]).map((path) => ({ subject, path })))
      .filter((place) => new Set(samples.map((sample) => valueAt(sample[time], place))).size > 1);
  const [masked, earlier] = [varyingIn("state", "masked"), varyingIn("previous", "fields")];
  return varying.flatMap((field) => {
    const strongest = (other: Place, types: readonly Relation["type"][], isEarlier = false): Relation[] =>
      [types.map((type) => ({ type, field, other, isEarlier })).find(holds) ?? []].flat();
    const own = strongest(field, ["equal to", "other than"], true);
    return [
      ...own,
      ...varying.flatMap((other) => (other === field ? [] : strongest(other, ["equal to", "containing", "a hash of"]))),
      ...masked.flatMap((other) => strongest(other, ["equal to", "containing", "part of"])),
      // A rotation or a rename moves a value to another field.
      ...(own[0]?.type === "equal to" ? [] : earlier.flatMap((other) => strongest(other, ["equal to", "containing"], true))),
    ];
  });
}

/** What the field should be, if the sample breaks the relation. A missing value is a difference by itself. */
export function describeViolation(relation: Relation, sample: Sample): string | undefined {
  const { type, field, other, isEarlier } = relation;
  const [a, b] = operandsOf(relation, sample);
  if (a === undefined || b === undefined || relations[type](formsOf(a), formsOf(b))) return undefined;
  const name = other.subject === field.subject && other.path === field.path ? "its value" : `${other.subject} ${other.path}`;
  return `${type} ${name}${isEarlier ? " after the previous step" : ""}, which ${b.includes(separator) ? "has several values:" : "is"} ${b}`;
}

/** Without the bodies of PEM blocks, whose lines can agree by chance. */
const textOf = (value: string): string => (formsOf(value).at(-1) ?? "").replace(/-----BEGIN.*?-----END/gs, "").trimEnd();
const wordsOf = (value: string): string[] =>
  textOf(value)
    .split(/[\s,;&@{}[\]]+/)
    .filter(Boolean);

export interface Words {
  /** Such as the settings of a file that also holds a password. */
  readonly fixed: readonly string[];
  /** Of lines or merged values, if it is the same in every sample. */
  readonly lineCount: number | undefined;
}

const lineCountOf = (value: string): number => value.split(separator).flatMap((part) => textOf(part).split("\n")).length;

/** What the text of a varying field has in every sample. */
export function learnWords(field: Place, samples: readonly Sample[]): Words {
  const values = samples.map(({ state }) => valueAt(state, field) ?? "");
  const [first = [], ...others] = values.map((value) => new Set(wordsOf(value)));
  const [lineCount, otherCount] = new Set(values.map(lineCountOf));
  return {
    fixed: [...first].filter((word) => others.every((words) => words.has(word))),
    lineCount: otherCount === undefined ? lineCount : undefined,
  };
}

/** What the value should be, if it lacks a word or has another number of lines. */
export function describeWrongWords({ fixed, lineCount }: Words, value: string): string | undefined {
  const [present, count] = [new Set(wordsOf(value)), lineCountOf(value)];
  if (count !== (lineCount ?? count))
    return `${lineCount === 1 ? "one line or value" : `${lineCount} lines or values`} instead of ${count}`;
  const missing = fixed.filter((word) => !present.has(word));
  return missing.length === 0 ? undefined : `containing ${missing.join(" ")}`;
}
