// A long session of the playground: one student works through all lessons in one cluster.
import { listUnits } from "@lenj/course/catalog";
import type { Block } from "@lenj/course/unit";
import { readContent } from "@lenj/playground/drivers/content";
import type { Input, Recording } from "@lenj/playground/replay/recording";

function inputsOf(block: Block): Input[] {
  if (block.isLabOnly) return [];
  if (block.type === "file") return [{ type: "save", path: block.name, text: block.text }];
  if (block.type === "script") return [{ type: "script", text: block.text }];
  return block.type === "task" ? [...block.solution.flatMap(inputsOf), { type: "script", text: `lenj learn check ${block.number}` }] : [];
}

/** The lessons get equal shares of the time. The recording has no steps and no trace hash, so each action runs at its time. */
export function recordCourse(durationMs: number): Recording {
  const lessons = listUnits(readContent().course).filter(({ kind, isLabOnly }) => kind === "lesson" && !isLabOnly);
  const actions = lessons.flatMap(({ name, blocks }, lesson) => {
    const inputs: Input[] = [{ type: "interrupt" }, { type: "script", text: `lenj learn start ${name}` }, ...blocks.flatMap(inputsOf)];
    const timeOf = (index: number): number => Math.round(((lesson + (index + 1) / (inputs.length + 2)) * durationMs) / lessons.length);
    return inputs.map((input, index) => ({ steps: 0, timeMs: timeOf(index), input }));
  });
  return { seed: 1, actions, end: { steps: 0, timeMs: durationMs, hash: "" } };
}
