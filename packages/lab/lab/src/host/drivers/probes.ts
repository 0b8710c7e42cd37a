// Tries the features that labs use. Kernel features are tried in temporary namespaces, so nothing on the host changes.

import { execFile } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { homedir, release } from "node:os";
import { findProgram } from "@lenj/base/programs";
import { inNewNamespaces } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { probeSlirp } from "../../backends/namespaces/network/drivers/slirp.js";
import { formatBridgeTable } from "../../backends/namespaces/network/filter-rules.js";
import { probeControllers } from "../../backends/namespaces/nodes/drivers/cgroups.js";
import { unfitFileSystemAt } from "../../backends/namespaces/nodes/drivers/runtime-storage.js";
import { rangesOf } from "../../topology/ranges.js";
import {
  type Check,
  type DockerConfigProblem,
  diagnoseDockerConfig,
  diagnoseEgress,
  diagnoseRootlessLimits,
  type HostFacts,
  type KernelFeature,
  largeIDCount,
  usualIDCount,
} from "../diagnosis.js";
import { requiredCommands } from "../requirements.js";
import { freeIDRange } from "../subordinate-ids.js";
import { systemPath, tryRun } from "./run.js";
import { isRoot, probeSubordinateIDs, readSystemFile } from "./user-namespace.js";

const dockerMsMax = 30_000;

const kernelProbes: Readonly<Record<Exclude<KernelFeature, "namespaces">, string>> = {
  links: "ip link add lenj-bridge type bridge && ip link add lenj-a type veth peer name lenj-b",
  nftables: "echo 'table ip lenj { chain out { type nat hook postrouting priority 0; masquerade; }; }' | nft -f -",
  bridgeFamily: `echo '${formatBridgeTable(rangesOf())}' | nft -f -`,
  overlay: "cd /run && mkdir lower upper work && mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work lenj-probe /run/lower",
};

/** The first is Ubuntu's since 24.04, and the second is Debian's. */
const restrictions = [
  { name: "kernel.apparmor_restrict_unprivileged_userns", forbids: "1", allows: "0" },
  { name: "kernel.unprivileged_userns_clone", forbids: "0", allows: "1" },
  { name: "user.max_user_namespaces", forbids: "0", allows: "15000" },
];

const firstLine = (text: string): string => text.trim().split("\n")[0] || "failed";

/** `state` is the absolute path of a state directory to check too. */
export async function probeHost(state?: string): Promise<HostFacts> {
  const isLinux = process.platform === "linux";
  const commands = isLinux ? [...requiredCommands, "conntrack", "slirp4netns", ...(isRoot() ? [] : ["newuidmap"])] : [];
  const ids = isLinux && !isRoot() ? probeSubordinateIDs() : undefined;
  const ranges = ["/etc/subuid", "/etc/subgid"].map(readSystemFile).join("\n");
  const hasFewIDs = ids?.state === "no-range" || (ids?.state === "mapped" && Math.min(ids.counts.users, ids.counts.groups) < usualIDCount);
  const [brokenCommands, kernelErrors] = isLinux ? await Promise.all([probeCommands(), probeKernel()]) : [[], {}];
  return {
    platform: process.platform,
    isRoot: isRoot(),
    osRelease: readSystemFile("/etc/os-release"),
    missingCommands: commands.filter((name) => findProgram(name) === undefined),
    brokenCommands,
    errors: {
      ...kernelErrors,
      ...(ids?.state === "failed" && { subordinateIDs: firstLine(ids.error) }),
      ...(ids?.state === "no-range" && { subordinateIDs: "this user has no range in /etc/subuid and /etc/subgid" }),
    },
    ...(hasFewIDs && { freeIDRange: freeIDRange(ranges) }),
    // Above the ranges that useradd gives to later users.
    ...(ids?.state === "mapped" && { ids: { ...ids.counts, largeRange: freeIDRange(ranges, largeIDCount, 1_000_000_000) } }),
    neededSysctls: restrictions
      .filter(({ name, forbids }) => readSystemFile(`/proc/sys/${name.replace(".", "/")}`).trim() === forbids)
      .map(({ name, allows }) => `${name}=${allows}`),
    controllers: isLinux ? probeControllers() : [],
    hasCgroup2: existsSync("/sys/fs/cgroup/cgroup.controllers"),
    hasSystemd: existsSync("/run/systemd/system"),
    isWSL: /microsoft/i.test(release()),
    unfitFileSystem: isLinux && state !== undefined ? unfitFileSystemAt(state) : undefined,
  };
}

async function probeCommands(): Promise<[name: string, error: string][]> {
  const results = requiredCommands.map(async (name): Promise<[string, string][]> => {
    const program = findProgram(name);
    if (program === undefined) return [];
    const { code, stderr } = await tryRun(program, [name === "ip" ? "-V" : "--help"]);
    return code === 0 ? [] : [[name, firstLine(stderr)]];
  });
  return (await Promise.all(results)).flat();
}

async function probeKernel(): Promise<HostFacts["errors"]> {
  const script = [
    "mount -t tmpfs tmpfs /run && mount -t sysfs sysfs /sys || exit",
    ...Object.entries(kernelProbes).map(([name, probe]) => `{ out=$( { ${probe}; } 2>&1 ) || echo "${name} $out" | head -n 1; } &`),
    "wait",
  ].join("\n");
  const { code, stdout, stderr } = await tryRun(...inNewNamespaces(["sh", "-c", script]), { env: { ...process.env, PATH: systemPath() } });
  if (code !== 0) return { namespaces: firstLine(stderr) };
  return Object.fromEntries([...stdout.matchAll(/^(\w+) (?:.*Error: )?(.*)$/gm)].map(([, name, error = ""]) => [name, firstLine(error)]));
}

/** Whether slirp4netns can give a lab egress. */
export function probeEgress(): Check {
  const missingCommands = findProgram("slirp4netns") === undefined ? ["slirp4netns"] : [];
  const host = { isRoot: isRoot(), osRelease: readSystemFile("/etc/os-release"), missingCommands };
  try {
    closeSync(openSync("/dev/net/tun", "r+"));
  } catch (error) {
    return diagnoseEgress(host, (error as NodeJS.ErrnoException).code ?? "failed");
  }
  return diagnoseEgress(host, undefined, missingCommands.length === 0 ? probeSlirp() : undefined);
}

export const probeRootlessLimits = (host: HostFacts): Check[] =>
  diagnoseRootlessLimits(host, Number(readSystemFile("/proc/sys/net/ipv4/ip_unprivileged_port_start") || 1_024));

export const probeDockerConfig = async (): Promise<Check> =>
  diagnoseDockerConfig(await dockerConfigProblem(`${process.env["DOCKER_CONFIG"] || `${homedir()}/.docker`}/config.json`));

/** As for Docker, a missing or empty file is no problem. */
async function dockerConfigProblem(file: string): Promise<DockerConfigProblem | undefined> {
  let names: string[];
  try {
    const config = JSON.parse(readFileSync(file, "utf8").trim() || "{}") as { credsStore?: string; credHelpers?: Record<string, string> };
    names = [config.credsStore ?? "", ...Object.values(config.credHelpers ?? {})].filter((name) => name !== "");
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The parser's message would quote the file, which has passwords.
    if (code === undefined) return { code: "invalid", file, error: "it is not a JSON object" };
    return code === "ENOENT" ? undefined : { code: "unreadable", file, error: message };
  }
  for (const helper of new Set(names.map((name) => `docker-credential-${name}`))) {
    // Without an action, a helper prints its usage and reads no credentials. A shell reports 126 and 127 for what it cannot run.
    if ([-1, 126, 127].includes((await tryRun(helper, [])).code)) return { code: "helper", file, helper };
  }
  return undefined;
}

/** Resolves with the reason if Docker or Compose cannot be used. */
export async function probeDocker(): Promise<string | undefined> {
  const errorOf = (program: string, ...args: string[]): Promise<string | undefined> =>
    new Promise((resolve) => {
      execFile(program, args, { timeout: dockerMsMax }, (error, _, stderr) =>
        resolve(
          error === null
            ? undefined
            : error.code === "ENOENT"
              ? `${program} not found`
              : firstLine(stderr || "the daemon does not respond"),
        ),
      );
    });
  return (await errorOf("docker", "version")) ?? (await errorOf("docker", "compose", "version"));
}
