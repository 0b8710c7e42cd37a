// Splits Markdown into prose, commands, files and <details> elements. Every heading begins a new block of prose.
import { suggest } from "@lenj/lab";
import type { Block, Details, UnitFile } from "../unit.js";

const scriptFlags = ["retry", "fails", "host"];
const labOnlyMark = /\(lab only\)$/i;

/** A mistake in a file, or a failure of one of its commands. */
export class UnitError extends Error {
  override readonly name = "UnitError";

  constructor(file: { readonly path: string }, line: number, text: string) {
    super(`${file.path}:${line}: ${text}`);
  }
}

/** Throws UnitError. */
export const splitBlocks = (file: UnitFile): Block[] => new BlockReader(file).read();

class BlockReader {
  readonly #lines: readonly string[];
  /** The number of the last line that was read. */
  #line = 0;
  /** The level of the heading that made the current section lab-only. */
  #labOnlyLevel: number | undefined;

  constructor(private readonly file: UnitFile) {
    this.#lines = file.text.split("\n");
  }

  /** Reads to the end of the file, or of the <details> element that begins at `detailsLine`. */
  read(detailsLine?: number): Block[] {
    const blocks: Block[] = [];
    while (this.#line < this.#lines.length) {
      const text = (this.#lines[this.#line++] as string).trimEnd();
      if (text === "</details>") return detailsLine === undefined ? this.#fail("</details> has no opening tag") : blocks;
      if (text.startsWith("<details")) {
        if (detailsLine !== undefined) break;
        blocks.push(this.#readDetails(text));
      } else if (text.startsWith("```")) this.#readFence(text, blocks);
      else if (/^\s+```sh\b/.test(text)) this.#fail("a block of commands must not be indented");
      else if (/^#{1,6} /.test(text)) blocks.push(this.#readHeading(text));
      else this.#addProse(text, this.#line, blocks);
    }
    return detailsLine === undefined ? blocks : this.#fail("<details> is not closed: write </details> on a line of its own", detailsLine);
  }

  #readHeading(text: string): Block {
    const level = text.indexOf(" ");
    if (this.#labOnlyLevel === undefined || level <= this.#labOnlyLevel) this.#labOnlyLevel = labOnlyMark.test(text) ? level : undefined;
    return { type: "prose", ...this.#at(this.#line), markdown: text };
  }

  #readDetails(text: string): Details {
    const summary = /^<details>\s*<summary>(.+)<\/summary>$/.exec(text)?.[1];
    if (summary === undefined) return this.#fail("write <details><summary>TITLE</summary> on a line of its own");
    return { type: "details", ...this.#at(this.#line), summary: summary.trim(), blocks: this.read(this.#line) };
  }

  #readFence(opening: string, blocks: Block[]): void {
    const line = this.#line;
    const fence = opening.replace(/[^`].*/, "");
    const [language, ...flags] = opening.slice(fence.length).trim().split(/\s+/);
    let text = "";
    for (;;) {
      const next = this.#lines[this.#line++]?.trimEnd();
      if (next === fence) break;
      if (next === undefined || next.startsWith(fence)) this.#fail(`the code block is not closed with ${fence}`, line);
      text += `${next}\n`;
    }
    const name = /^(?:#|\/\/) ([\w-][\w.-]*\.\w+)\n/.exec(text)?.[1];
    const previous = blocks.at(-1);
    if (name !== undefined) blocks.push({ type: "file", ...this.#at(line), name, text });
    else if (language === "sh") {
      const unknown = flags.find((flag) => !scriptFlags.includes(flag));
      if (unknown !== undefined)
        this.#fail(`unknown flag "${unknown}".${suggest(unknown, scriptFlags) || ` The flags are ${scriptFlags.join(", ")}.`}`, line);
      blocks.push({ type: "script", ...this.#at(line), text, flags });
    } else if (language === "bash" || language === "shell") this.#fail(`commands need the language "sh", not "${language}"`, line);
    else if (language === "text" && previous?.type === "script" && previous.output === undefined)
      blocks[blocks.length - 1] = { ...previous, output: text };
    else this.#addProse(`${opening}\n${text}${fence}`, line, blocks);
  }

  #addProse(text: string, line: number, blocks: Block[]): void {
    const previous = blocks.at(-1);
    if (previous?.type === "prose") blocks[blocks.length - 1] = { ...previous, markdown: `${previous.markdown}\n${text}` };
    else if (text !== "") blocks.push({ type: "prose", ...this.#at(line), markdown: text });
  }

  #at(line: number): { line: number; isLabOnly: boolean } {
    return { line, isLabOnly: this.#labOnlyLevel !== undefined };
  }

  #fail(text: string, line = this.#line): never {
    throw new UnitError(this.file, line, text);
  }
}
