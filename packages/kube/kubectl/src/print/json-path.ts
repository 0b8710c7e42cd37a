// JSONPath templates: text, {.path}, {"literal"} and {range .path}...{end}.

import { compileJSONPath, type JSONPathQuery } from "@lenj/apimachinery";
import { messageOf } from "@lenj/base";
import { formatJSON } from "./json.js";

type Template = (value: unknown) => string;

/** For --sort-by and custom columns, where the braces and the first dot are optional. */
export function compileField(path: string): JSONPathQuery {
  return compileJSONPath(path.replace(/^\{(.*)\}$/, "$1").replace(/^\.?/, "."));
}

export function compileTemplate(source: string): Template {
  try {
    return compileBlock(source.match(/\{(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^}"'])*\}?|[^{]+/g) ?? [], false);
  } catch (error) {
    throw new Error(`error parsing jsonpath ${source}, ${messageOf(error)}`);
  }
}

/** Consumes the tokens up to the matching {end}. */
function compileBlock(tokens: string[], isInRange: boolean): Template {
  const parts: (Template | string)[] = [];
  for (let token = tokens.shift(); token !== undefined; token = tokens.shift()) {
    const action = token.slice(1, -1).trim();
    if (!token.startsWith("{")) parts.push(token);
    else if (!token.endsWith("}")) throw new Error("unclosed action");
    else if (action === "end") {
      if (isInRange) break;
      throw new Error("not in range, nothing to end");
    } else if (/^["']/.test(action))
      parts.push(action.slice(1, -1).replace(/\\(.)/g, (_, char: string) => ({ n: "\n", t: "\t", r: "\r" })[char] ?? char));
    else if (/^range\b/.test(action)) {
      const query = compilePath(action.slice("range".length).trim());
      const body = compileBlock(tokens, true);
      parts.push((value) => query(value).map(body).join(""));
    } else {
      const query = compilePath(action);
      parts.push((value) =>
        query(value)
          .map((found) => (typeof found === "string" ? found : formatJSON(found)))
          .join(" "),
      );
    }
  }
  return (value) => parts.map((part) => (typeof part === "string" ? part : part(value))).join("");
}

/** A query that fails is an error in a template, as `{.items[0]...}` is for an empty list. */
function compilePath(source: string): JSONPathQuery {
  return compileJSONPath(source, ({ message }) => {
    throw new Error(`error executing jsonpath "{${source}}": ${message}`);
  });
}
