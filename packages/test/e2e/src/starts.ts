// `npm run test:starts -- COUNT [FLAG...]`: starts new labs one after another, with these flags of `lenj up`, and runs a first pod in each.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { runFirstPod } from "./first-pod.js";
import { Lab } from "./lab.js";

const [given = "10", ...flags] = process.argv.slice(2);
if (!/^[1-9]\d*$/.test(given)) throw new Error(`The number of starts must be a whole number, got ${JSON.stringify(given)}`);
Object.assign(process.env, { LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" });
let isInterrupted = false;
process.on("SIGINT", () => {
  isInterrupted = true;
});

let passed = 0;
for (let start = 1; start <= Number(given) && !isInterrupted; start++) {
  const directory = mkdtempSync(`${tmpdir()}/lenj-starts-`);
  const lab = new Lab(`${directory}/lab`);
  const startedMs = performance.now();
  const report = await lab
    .up(...flags)
    .then(() => runFirstPod(lab))
    .catch((error: Error) => error.message);
  const isPassed = report === "HTTP 200";
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
  process.stdout.write(`start ${start}: ${isPassed ? `passed in ${seconds} s` : `FAILED; logs are in ${lab.state}/logs: ${report}`}\n`);
  if (isPassed) {
    passed++;
    await lab.down();
    rmSync(directory, { recursive: true, force: true });
  } else await lab.lenj("down");
}
process.stdout.write(`${passed} of ${given} starts passed\n`);
process.exitCode = passed === Number(given) ? 0 : 1;
