// Blocks as Markdown for a terminal, without hints, solutions and checks.
import type { Block } from "./unit.js";

const fence = (language: string, text: string): string => `\`\`\`${language}\n${text}\`\`\``;

export const renderBlocks = (blocks: readonly Block[]): string => `${blocks.map(renderBlock).join("\n\n")}\n`;

function renderBlock(block: Block): string {
  switch (block.type) {
    case "prose":
      return block.markdown.trimEnd().replace(/^!\[(.*)\]\(.*\)$/gm, "(Diagram: $1)");
    case "file":
      return fence("", block.text);
    case "script":
      return fence("sh", block.text) + (block.output === undefined ? "" : `\n\n${fence("text", block.output)}`);
    case "details":
      return `${block.summary}\n${renderBlocks(block.blocks).trimEnd().replace(/^/gm, "> ")}`;
    case "task": {
      const number = block.title.startsWith("Symptom") ? "" : ` ${block.number}`;
      return `Check your work with \`lenj learn check${number}\`. If you are stuck, run \`lenj learn hint${number}\`.`;
    }
  }
}
