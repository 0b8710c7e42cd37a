// Divides a lesson into steps at its headings.
import type { Block, Unit } from "@lenj/course/unit";

export interface Step {
  readonly title: string;
  readonly blocks: readonly Block[];
}

/** Every heading begins a block of prose. One below level 3 stays within its step. */
const headingPattern = /^(#{1,3}) (.*)/;

/** There is at least one step, because a unit has a task. An incident has only one, so that its symptom stays beside its check. */
export function stepsOf({ kind, title, blocks }: Unit): Step[] {
  if (kind === "incident") return [{ title, blocks }];
  const steps = [{ title: "Introduction", blocks: [] as Block[] }];
  for (const block of blocks) {
    const markdown = block.type === "prose" ? block.markdown : "";
    const [heading, marks = "", text = ""] = headingPattern.exec(markdown) ?? [];
    if (marks.length > 1) steps.push({ title: text.replaceAll("`", ""), blocks: [] });
    if (heading !== markdown.trimEnd())
      steps.at(-1)?.blocks.push(block.type === "prose" ? { ...block, markdown: markdown.slice(heading?.length) } : block);
  }
  // A heading such as "Exercises" only groups the steps below it.
  return steps.filter((step) => step.blocks.length > 0);
}
