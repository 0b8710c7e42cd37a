// Blocks as Markdown for a terminal, without hints, solutions and checks.
import type { Block } from "./unit.js";

const fence = (text: string): string => `\`\`\`\n${text}\`\`\``;
/** An indented here-document would not end when it is pasted. */
const indent = (text: string): string => (text.includes("<<") ? fence(text) : text.trimEnd().replace(/^/gm, "    "));
/** Joins the lines of each paragraph and list item, because the terminal wraps them to its own width. */
const unwrap = (markdown: string): string =>
  markdown.replace(/^```[\s\S]*?^```|(?<=^(?! {4})[^#|\n].*)\n {0,3}(?![\s|#>]|```|[-*] |\d+\. )/gm, (match) =>
    match.startsWith("`") ? match : " ",
  );

export const renderBlocks = (blocks: readonly Block[]): string => `${blocks.map(renderBlock).join("\n\n")}\n`;

function renderBlock(block: Block): string {
  switch (block.type) {
    case "prose":
      return unwrap(block.markdown.trimEnd()).replace(/^!\[(.*)\]\(.*\)$/gm, "(Diagram: $1)");
    case "file":
      return fence(block.text);
    case "script":
      return indent(block.text) + (block.output === undefined ? "" : `\n\n${indent(block.output)}`);
    case "details":
      return `${block.summary}\n${renderBlocks(block.blocks).trimEnd().replace(/^/gm, "> ")}`;
    case "task": {
      const number = block.title.startsWith("Symptom") ? "" : ` ${block.number}`;
      return `Check your work with \`lenj learn check${number}\`. If you are stuck, run \`lenj learn hint${number}\`.`;
    }
  }
}
