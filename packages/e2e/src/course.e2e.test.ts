// The lessons of the course, typed as they stand there, show what they promise.
import { readdirSync, readFileSync } from "node:fs";
import { describeLab, Lab, repository, run } from "./lab.js";

const lessons = readdirSync(`${repository}docs/course`)
  .filter((name) => /^\d.*\.md$/.test(name))
  .map((name) => name.replace(".md", ""));

interface Step {
  readonly commands: string;
  /** Lines that must be in the answer, in order; `…` stands for anything. */
  readonly expected: readonly string[];
}

function stepsOf(lesson: string): Step[] {
  const page = readFileSync(`${repository}docs/course/${lesson}.md`, "utf8");
  return [...page.matchAll(/^```sh\n(.*?)^```(?:\n\n```text\n(.*?)^```)?/gms)].map(([, commands = "", text = ""]) => ({
    commands,
    expected: text.split("\n").filter((line) => line !== ""),
  }));
}

function missingFrom(output: string, expected: readonly string[]): string | undefined {
  const lines = output.split("\n");
  return expected.find((line) => {
    const pattern = new RegExp(
      `^${line
        .split(/ *… */)
        .map((part) => part.replace(/[^\w\s]/g, "\\$&").replace(/\s+/g, "\\s+"))
        .join(".*")}\\s*$`,
    );
    const position = lines.findIndex((one) => pattern.test(one));
    lines.splice(0, position + 1);
    return position < 0;
  });
}

describeLab("the course", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.shared();
  }, 180_000);

  it.each(lessons)(
    "lesson %s",
    async (lesson) => {
      const own = {
        LENJ_STATE: lab.state,
        PATH: `${repository}node_modules/.bin:${process.env["PATH"]}:${repository}packages/envtest/assets`,
      };
      for (const { commands, expected } of stepsOf(lesson)) {
        const { code, stdout, stderr } = await run("bash", ["-e", "-c", `eval "$(lenj env)"\n${commands}`], {
          env: { ...process.env, ...own },
        });
        const missing = missingFrom(`${stdout}\n${stderr}`, expected);
        if (code !== 0 || missing !== undefined)
          throw new Error(`${commands}ended with ${code}${missing === undefined ? "" : ` and without "${missing}"`}:\n${stdout}${stderr}`);
      }
    },
    300_000,
  );
});
