// Installs the Debian packages that the full suite needs (the table is in packages/lib/base/src/testing/needs.ts).
import { spawnSync } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline/promises";

const say = (text) => process.stdout.write(`[test] ${text}\n`);

/** Names the missing packages first, and asks on a terminal unless `isConfirmed`. */
export async function installSystemPackages(isConfirmed) {
  const { unmetNeeds } = await import("../../packages/lib/base/dist/testing/needs.js");
  const packages = [...new Set(unmetNeeds().flatMap(({ debianPackages = [] }) => debianPackages))];
  if (packages.length === 0) return;
  if (process.getuid() !== 0 || !existsSync("/usr/bin/apt-get"))
    return say(`These Debian packages are missing, and installing them needs root and apt-get: ${packages.join(" ")}`);
  say(`The full suite will install these packages with apt-get, without starting their services: ${packages.join(" ")}`);
  if (!isConfirmed && process.stdin.isTTY && !(await confirm("[test] Install them? [y/N] "))) return say("Nothing was installed.");
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  const apt = (...args) => spawnSync("apt-get", ["-qq", ...args], { stdio: ["ignore", "ignore", "inherit"], env }).status === 0;
  withoutServices(() => {
    if (!apt("update") || !apt("install", "--yes", "--no-install-recommends", ...packages)) say("The installation failed.");
  });
}

async function confirm(question) {
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await terminal.question(question);
  terminal.close();
  return /^y(es)?$/i.test(answer.trim());
}

/** Debian starts a package's services when it installs it, unless this file forbids it. An existing policy is left alone. */
function withoutServices(install) {
  const policy = "/usr/sbin/policy-rc.d";
  if (existsSync(policy)) return install();
  writeFileSync(policy, "#!/bin/sh\nexit 101\n", { mode: 0o755, flag: "wx" });
  try {
    install();
  } finally {
    rmSync(policy);
  }
}
