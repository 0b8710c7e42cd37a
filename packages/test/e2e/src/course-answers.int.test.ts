// The grades of the answers in testdata/course-answers, which were written without sight of the checks.
import { readFileSync } from "node:fs";
import { listUnitFiles } from "@lenj/course/catalog";
import { parseUnit } from "@lenj/course/file/parse-unit";
import { startUnit } from "@lenj/course/lifecycle";
import { testAnswer } from "@lenj/course/test-unit";
import type { UnitFile } from "@lenj/course/unit";
import { readContent } from "@lenj/playground/drivers/content";
import { startSession } from "@lenj/playground/session/session";
import { seed, terminalOf, virtualMsMax } from "./course-session.js";
import { repository } from "./lab.js";

const content = readContent();
const check = "<details><summary>Check</summary>";

/** Puts the answers under each heading in front of that task's check, in place of the unit's own wrong repairs. */
function withAnswers({ path, text }: UnitFile): UnitFile {
  const answers = readFileSync(`${repository}packages/test/e2e/testdata/course-answers/${path}`, "utf8").split(/^## .*$/m);
  const parts = text.replace(/<details><summary>Wrong repair.*?<\/details>\n/gs, "").split(check);
  return { path, text: parts.map((part, index) => (index === 0 ? part : `${answers[index]}\n${check}${part}`)).join("") };
}

describe.each(listUnitFiles(content.course).map(withAnswers))("$path", (file) => {
  for (const task of parseUnit(file, seed).tasks) {
    it(`task ${task.number} has two right answers and two wrong ones`, () => {
      expect(Math.min(task.alternatives.length, task.wrongRepairs.length)).toBeGreaterThanOrEqual(2);
    });

    for (const [grade, answers] of Object.entries({ right: task.alternatives, wrong: task.wrongRepairs }))
      for (const [index, answer] of answers.entries())
        it(`task ${task.number}, ${grade} answer ${index + 1}`, async () => {
          const session = await startSession({ seed, content });
          const stop = new AbortController();
          const { signal } = stop;
          const options = { seed, signal, settleMs: 10_000, terminal: terminalOf(session, signal) };
          try {
            const walk = startUnit(session.learnHost, file, seed, signal).then((runner) => testAnswer(runner, task, answer, options));
            await expect(session.lab.finish(walk, virtualMsMax)).resolves.toBeUndefined();
          } finally {
            stop.abort();
            await session.close();
          }
        }, 300_000);
  }
});
