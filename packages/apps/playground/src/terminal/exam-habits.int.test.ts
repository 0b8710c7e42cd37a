// 100 command lines for the CKA and CKAD curricula, which a model wrote without knowing the playground. They continue each other.
import { readFileSync } from "node:fs";
import { readContent } from "../drivers/content.js";
import { type Session, startSession } from "../session/session.js";

const lines = readFileSync(new URL("../../testdata/exam-habits.txt", import.meta.url), "utf8")
  .trimEnd()
  .split("\n");
/** What the lines that do not work print, by their number. */
const failures: Record<string, number[]> = {
  "does not support <(": [3],
  "timed out waiting": [21, 24, 32, 46],
  'container not found ("redis")': [25],
  "has no openssl": [29, 67],
  '"nc": executable file not found': [47],
  'configmaps "coredns" not found': [52],
  "df: not found": [59],
  "no key to sign tokens": [62],
  "jane.csr: No such file": [68],
  "has no kubeadm": [71],
  'has no command "--endpoints': [72],
  "does not support the command": [85, 86],
  "has no systemctl": [87],
  "has no crictl": [88],
  "has no helm": [90, 91, 92, 93, 94],
};
let session: Session;

beforeAll(async () => {
  session = await startSession({ seed: 1, content: readContent() });
}, 120_000);
afterAll(() => session.close());

it.each(lines.map((line, index) => [index + 1, line] as const))(
  "line %i",
  async (number, line) => {
    const { exitCode, stderr } = await session.run(line, { timeoutMs: 600_000 });
    const failure = Object.keys(failures).find((text) => failures[text]?.includes(number));
    if (failure !== undefined) expect(stderr).toContain(failure);
    else expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: expect.not.stringMatching(/^(error|sh):/im) });
  },
  120_000,
);
