// acting-fields.txt, read.

import { readFileSync, realpathSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";

/** `path` begins with a package's name. */
export const inPackages = (path: string): string => path.replace(/^[^/]+/, (name) => realpathSync(lenjPath(`node_modules/@lenj/${name}`)));

export interface Row {
  /** As it is declared: "core.v1.PodSpec". */
  readonly type: string;
  readonly field: string;
  readonly kind: "acts" | "told" | "meaningless";
  /** Begins with the package, as does `test`; empty for what is meaningless. */
  readonly place: string;
  readonly test: string;
  /** Of a field that acts, a part of the test's name; of one that is told about, a part of what is said. May be empty. */
  readonly words: string;
}

const kinds: Readonly<Record<string, Row["kind"]>> = { "|": "acts", "!": "told", "-": "meaningless" };

/** Rows by type; a type may stand for another that has the same fields, and has its rows then. */
export function readRows(): Map<string, Row[]> {
  const rows = new Map<string, Row[]>();
  let type = "";
  for (const line of readFileSync(inPackages("compat-tests/src/fields/acting-fields.txt"), "utf8").split("\n")) {
    if (line === "" || line.startsWith("#")) continue;
    const [, fields = "", sign = "", rest = ""] = /^ {2}([\w ]+) ([|!-]) (.+)$/.exec(line) ?? [];
    const kind = kinds[sign];
    if (kind === undefined) {
      const [name = "", same = ""] = line.split(" = ");
      type = name;
      rows.set(type, rows.get(same) ?? []);
      continue;
    }
    const [place = "", test = "", words = ""] = kind === "meaningless" ? [] : rest.split(" | ");
    for (const field of fields.split(" ")) rows.get(type)?.push({ type, field, kind, place, test, words });
  }
  return rows;
}
