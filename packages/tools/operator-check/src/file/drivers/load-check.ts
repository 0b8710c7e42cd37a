import { dirname, resolve } from "node:path";
import { readUserText } from "@lenj/lab/drivers";
import type { Check } from "../../check.js";
import { parseCheck } from "../parse-check.js";
import { openSources } from "./sources.js";

const fileBytesMax = 4 * 2 ** 20;

/** Reads a check file and everything that it names. Rejects with one line for each problem. */
export async function loadCheck(file: string): Promise<Check> {
  return parseCheck(file, readUserText(file, fileBytesMax), openSources(resolve(dirname(file))));
}
