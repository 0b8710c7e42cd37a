// `fieldPath` of a rule and `jsonPath` of a selectable field: ".spec.items['a.b']".
import { FieldPath } from "../../field/path.js";
import { additionalOf, type JSONSchemaProps, propertyOf } from "./props.js";

export interface FoundField {
  readonly path: string;
  readonly props: JSONSchemaProps | undefined;
}

const escapes: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v", "'": "'", "\\": "\\" };

/** Throws Error with upstream's words when the schema has no such field. */
export function findField(jsonPath: string, root: JSONSchemaProps, isBracketAllowed = true): FoundField {
  const tokens = jsonPath.match(/[.[\]]|'.*?(?:(?<!\\)'|$)|[^.[\]]+/gs) ?? [];
  let props: JSONSchemaProps | undefined = root;
  let path: FieldPath | undefined;
  const step = (name: string): void => {
    if (props?.properties === undefined && props?.additionalProperties === undefined) throw new Error("does not refer to a valid field");
    if (props.properties === undefined) {
      path = path === undefined ? FieldPath.of("").key(name) : path.key(name);
      props = additionalOf(props);
      return;
    }
    path = path === undefined ? FieldPath.of(name) : path.child(name);
    props = propertyOf(props, name);
    if (props === undefined) throw new Error("does not refer to a valid field");
  };
  for (let i = 0; i < tokens.length; i++) {
    const token = tokens[i] as string;
    const next = tokens[++i];
    if (token !== "." && token !== "[") throw new Error(`expected [ or . but got: ${token}`);
    if (token === "[" && !isBracketAllowed) throw new Error("array notation is not allowed");
    if (next === undefined) throw new Error("unexpected end of JSON path");
    if (token === ".") step(next);
    else {
      if (!/^'.*'$/s.test(next) || next.length < 2) throw new Error(`expected single quoted string but got ${next}`);
      step(unquote(next));
      const close = tokens[++i];
      if (close === undefined) throw new Error("unexpected end of JSON path");
      if (close !== "]") throw new Error(`expected ] but got ${close}`);
    }
  }
  return { path: path === undefined ? "" : (path as FieldPath).toString(), props };
}

function unquote(text: string): string {
  return text.slice(1, -1).replace(/\\(.)/gs, (all, letter: string) => {
    const char = escapes[letter];
    if (char === undefined) throw new Error(`invalid string literal: invalid escape char ${all}`);
    return char;
  });
}
