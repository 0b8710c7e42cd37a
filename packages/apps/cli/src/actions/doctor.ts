// `lenj doctor`: what this host supports, and how to add what it lacks.
import { resolve } from "node:path";
import { type Check, diagnose, diagnoseDocker, isBlocking } from "@lenj/lab";
import { probeDocker, probeDockerConfig, probeEgress, probeHost, probeRootlessLimits } from "@lenj/lab/drivers";

/** Resolves with the exit code. */
export async function doctor({ state }: { readonly state: string }): Promise<number> {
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
  const lines = checks.flatMap((check) => {
    const { feature, problem } = check;
    if (problem === undefined) return `ok       ${feature}`;
    const label = limits.includes(check) ? "limited" : "missing";
    return [`${label}  ${feature}: ${problem.cause}`, `         Effect: ${problem.effect}`, `         Fix: ${problem.fix}`];
  });
  const backends = [...(checks.some(isBlocking) ? [] : ["namespaces"]), ...(dockerError === undefined ? ["compose"] : [])];
  process.stdout.write(`${lines.join("\n")}\n\nUsable backends: ${[...backends, "process (fake nodes only)"].join(", ")}\n`);
  return backends.length === 0 ? 1 : 0;
}
