// Lists of 100 command lines for the CKA and CKAD curricula, which a model wrote without knowing the playground. A list's lines continue each other.
import { readFileSync } from "node:fs";
import { readContent } from "../drivers/content.js";
import { type Session, startSession } from "../session/session.js";

/** What the lines that do not work print, by their number. Line 88 looks for the control plane among a node's containers. */
const lists: Record<string, Record<string, number[]>> = {
  "1.txt": { "have no ConfigMaps": [52], "has no kubeadm": [71], "^$": [88], "has no helm": [90, 91, 92, 93, 94] },
  "2.txt": { "--retry is not supported": [51], "has no helm": [88, 89, 90, 91, 92, 93] },
};

describe.each(Object.entries(lists))("%s", (name, failures) => {
  const lines = readFileSync(new URL(`../../testdata/exam-habits/${name}`, import.meta.url), "utf8")
    .trimEnd()
    .split("\n");
  let session: Session;

  beforeAll(async () => {
    session = await startSession({ seed: 1, content: readContent() });
  }, 120_000);
  afterAll(() => session.close());

  it.each(lines.map((line, index) => [index + 1, line] as const))(
    "line %i",
    async (number, line) => {
      const { exitCode, stderr, output } = await session.run(line, { timeoutMs: 600_000 });
      const failure = Object.keys(failures).find((pattern) => failures[pattern]?.includes(number));
      if (failure !== undefined) expect(output).toMatch(new RegExp(failure));
      else if (line.endsWith("|| true")) expect(stderr).not.toMatch(/^sh:|support/im);
      else expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: expect.not.stringMatching(/^(error|sh):/im) });
    },
    120_000,
  );
});
