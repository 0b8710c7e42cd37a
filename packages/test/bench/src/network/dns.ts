// How many questions for Services a DNS server answers on one processor.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { cpus } from "node:os";
import type { ControlPlane } from "../cluster/control-plane.js";
import { ownProgram } from "../programs.js";
import { until } from "../until.js";
import type { NetworkSettings } from "./messages.js";
import type { Side } from "./proxy.js";

const port = 5_300;
const seconds = 3;

export function dnsSides({ kubeconfig, folder }: ControlPlane, { coredns }: NetworkSettings): Side[] {
  const own = [ownProgram("dns"), `--kubeconfig=${kubeconfig}`, `--listen-address=127.0.0.1:${port}`, "--healthz-bind-address="];
  const sides = [{ name: "lenj", program: process.execPath, args: own }];
  if (coredns === "") return sides;
  const lines = [`.:${port} {`, "bind 127.0.0.1", "kubernetes cluster.local {", `kubeconfig ${kubeconfig}`, "ttl 30", "}", "}", ""];
  writeFileSync(`${folder}/Corefile`, lines.join("\n"));
  return [...sides, { name: "coredns", program: coredns, args: ["-conf", `${folder}/Corefile`] }];
}

export async function measureAnswers(
  plane: ControlPlane,
  { name, program, args }: Side,
  { folder }: NetworkSettings,
  services: number,
): Promise<number> {
  const questions = Array.from({ length: Math.min(500, services) }, (_, position) => `s${position}.default.svc.cluster.local A\n`);
  writeFileSync(`${folder}/questions`, questions.join(""));
  plane.run("dns", "taskset", ["-c", "0", program, ...args]);
  const ask = (duration: number): string => {
    const options = ["-s", "127.0.0.1", "-p", String(port), "-d", `${folder}/questions`, "-l", String(duration), "-c", "8", "-q", "100"];
    return spawnSync("taskset", ["-c", String(Math.min(1, cpus().length - 1)), "dnsperf", ...options], { encoding: "utf8" }).stdout;
  };
  const knowsAll = (text: string): boolean => /NOERROR \d+ \(100\.00%\)/.test(text);
  // Until it has read the cluster, and once unmeasured.
  await until(`${name} resolves the Services`, { timeoutMs: 45_000, intervalMs: 500 }, () => knowsAll(ask(1)));
  const answers = Number(/Queries per second:\s+([\d.]+)/.exec(ask(seconds))?.[1]);
  await plane.stop("dns");
  return answers;
}
