// `lenj doctor`: what this host supports, and how to add what it lacks.
import { resolve } from "node:path";
import { diagnose, diagnoseDocker, isBlocking } from "@lenj/lab";
import { probeDocker, probeEgress, probeHost } from "@lenj/lab/drivers";

/** Resolves with the exit code. */
export async function doctor({ state }: { readonly state: string }): Promise<number> {
  const [host, dockerError] = await Promise.all([probeHost(resolve(state)), probeDocker()]);
  const checks = [...diagnose(host), ...(host.platform === "linux" ? [probeEgress()] : []), diagnoseDocker(host, dockerError)];
  const lines = checks.flatMap(({ feature, problem }) =>
    problem === undefined
      ? `ok       ${feature}`
      : [`missing  ${feature}: ${problem.cause}`, `         Effect: ${problem.effect}`, `         Fix: ${problem.fix}`],
  );
  const backends = [...(checks.some(isBlocking) ? [] : ["namespaces"]), ...(dockerError === undefined ? ["compose"] : [])];
  process.stdout.write(`${lines.join("\n")}\n\nUsable backends: ${[...backends, "process (fake nodes only)"].join(", ")}\n`);
  return backends.length === 0 ? 1 : 0;
}
