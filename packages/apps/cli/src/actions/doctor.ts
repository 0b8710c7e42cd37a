// `lenj doctor`: what this host supports, how to add what it lacks, and whether a pod works in the running lab.
import { randomBytes } from "node:crypto";
import { resolve } from "node:path";
import { coded, SystemClock } from "@lenj/base";
import {
  type Check,
  diagnose,
  diagnoseDocker,
  type Finding,
  findProblems,
  formatFailingReconciles,
  isBlocking,
  readStatusWithReconciles,
  trialStages,
} from "@lenj/lab";
import {
  findLab,
  isUp,
  type Lab,
  probeDocker,
  probeDockerConfig,
  probeEgress,
  probeHost,
  probeRootlessLimits,
  runTrialPod,
  withLab,
} from "@lenj/lab/drivers";
import { withApiClient } from "../drivers/api-client.js";
import { onInterruption } from "./interruptions.js";

const say = (...lines: string[]): void => void process.stdout.write(lines.map((line) => `${line}\n`).join(""));

/** Resolves with the exit code. */
export async function doctor({ state, timeoutMs }: { readonly state: string; readonly timeoutMs: number }): Promise<number> {
  // The pod is deleted even if nobody reads the output.
  process.stdout.on("error", () => {});
  const [host, dockerError, dockerConfig] = await Promise.all([probeHost(resolve(state)), probeDocker(), probeDockerConfig()]);
  const limits = probeRootlessLimits(host);
  const checks: Check[] = [
    // The entry point of `lenj` has refused any other version.
    { feature: `Node.js ${process.versions.node}` },
    ...diagnose(host),
    ...(host.platform === "linux" ? [probeEgress()] : []),
    ...limits,
    diagnoseDocker(host, dockerError),
    dockerConfig,
  ];
  for (const check of checks) {
    const { feature, problem } = check;
    const label = limits.includes(check) ? "limited" : "missing";
    if (problem === undefined) say(`ok       ${feature}`);
    else
      say(
        coded(problem.code, `${label}  ${feature}: ${problem.cause}`),
        `         Effect: ${problem.effect}`,
        `         Fix: ${problem.fix}`,
      );
  }
  const backends = [...(checks.some(isBlocking) ? [] : ["namespaces"]), ...(dockerError === undefined ? ["compose"] : [])];
  say("", `Usable backends: ${[...backends, "process (fake nodes only)"].join(", ")}`);
  const lab = findLab(state);
  const mayRun = lab !== undefined && (lab.config.containers === undefined ? await isUp(lab) : dockerError === undefined);
  const isHealthy = !mayRun || (await diagnoseLab(lab, timeoutMs, host.errors.subordinateIDs !== undefined));
  return backends.length > 0 && isHealthy ? 0 : 1;
}

/** Resolves with false if a stage failed. */
async function diagnoseLab(lab: Lab, timeoutMs: number, lacksIDs: boolean): Promise<boolean> {
  const { config, paths } = lab;
  const status = await withLab(lab, readStatusWithReconciles);
  // The containers of a Compose lab may all be stopped, and a joined node may not create pods.
  if (status.processes.every(({ state }) => state !== "running") || config.member !== undefined) return true;
  const problems = findProblems(status);
  say(
    "",
    `The lab in ${paths.state}:`,
    ...problems.map(({ code, message }) => coded(code, `problem  ${message}`)),
    ...formatFailingReconciles(status),
  );
  if (!status.apiAnswers) return false;
  let isHealthy = true;
  const report = ({ code, result, message }: Finding): void => {
    const line = `${result.padEnd(8)} ${trialStages[code].title}${message && `: ${message}`}`;
    isHealthy &&= result !== "failed";
    if (result === "failed") say(coded(code, line), `         Fix: ${trialStages[code].remedy}`);
    else say(line);
  };
  const [clock, interrupted] = [new SystemClock(), new AbortController()];
  const stopListening = onInterruption(() => interrupted.abort(new Error("Interrupted")));
  const trial = {
    name: `lenj-doctor-${randomBytes(3).toString("hex")}`,
    hasRealNodes: config.backend !== "process" && status.nodes.length > 0,
    lostNodes: problems.flatMap(({ code, subject }) => (code === "node-powered-off" || code === "node-frozen" ? subject : [])),
    hasOneUser: lacksIDs && config.containers === undefined,
  };
  const options = { ...trial, clock, timeoutMs, signal: interrupted.signal };
  await withApiClient(lab, (client) => runTrialPod(client, options, report)).finally(stopListening);
  return isHealthy;
}
