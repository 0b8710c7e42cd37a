import { readFileSync } from "node:fs";

/** Undefined where no file is named. Throws Error naming the file that cannot be read. */
export function readTextFile(file: string): string | undefined {
  if (file === "") return undefined;
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    throw new Error(`Cannot read ${file}: ${(cause as Error).message}`, { cause });
  }
}
