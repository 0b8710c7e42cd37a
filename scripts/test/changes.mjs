// Which slow test files a change needs most. Paths are relative to the checkout.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { manifestOf, packageDirectories, root } from "../workspaces.mjs";

const e2e = "packages/test/e2e";
const recentHours = 4;

/** The files of packages/test/e2e run the built programs, so their imports do not show which packages they are about. */
export const subjects = {
  "apps/cli": /^(bad-input|compact|configure|impatient|kind|lab\.|left-intact|manual|oldest-node|smoke|state-directory|install|upstream)/,
  "apps/dashboard": /^dashboard/,
  "apps/playground": /^(playground|site)/,
  "components/apiserver": /^(api-faults|clients|helm|kubectl|manifests|monitoring|throttled|versions)/,
  "components/controller-manager": /^(controllers|daylight|leaders|node-loss|rollout|volume|workloads)/,
  "components/dns": /^(names|network|system-pods)/,
  "components/ingress": /^(same-lab|traffic)/,
  "components/kubelet": /^(node-shell|pods|recovery|system-pods|volume)/,
  "components/proxy": /^(network|own-network|traffic)/,
  "components/runtime": /^(images|kind-docker|own-network|pods|rootless)/,
  "components/scheduler": /^(leaders|workloads)/,
  "in-process/cluster": /^(docs|check-operator\.|experiments-in-process)/,
  "in-process/fake-nodes": /^(fake-nodes|process-backend)/,
  "in-process/node-autoscaler": /^node-groups/,
  "kube/faults": /fault|^hardships/,
  "lab/chaos-mesh": /^chaos-mesh/,
  "lab/images": /^images/,
  "lab/lab":
    /fault|^(compose|earlier-state|egress|every-process|failures|fallback|hardships|kind-network|kind-settings|lab|power|process-backend|readiness|rootless|same-lab|supervisor|two-machines|upstream)/,
  "lab/virtual-lab": /^(course.*\.int|playground)/,
  "lib/consistency": /^(chaos-examples|experiment-tools)/,
  "lib/grpc": /^grpc/,
  "lib/volatile-fs": /^(chart-durability|power-loss)/,
  "store/store": /^(earlier-state|failures|leaders|power-cut)/,
  "tools/course": /^(course|learn)/,
  "tools/experiments": /^(chaos-examples|chart-durability|experiment|explore|failover|judge)/,
  "tools/operator-check": /^check-operator/,
  "tools/sdk": /^(grpc-clients|scheduler-tutorial|surface)/,
};

const git = (...args) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n").filter(Boolean);

/** The files that differ from commit `base`. Without one, those of the last commit and of the hours before it, and uncommitted ones. */
export function changedPaths(base) {
  const uncommitted = git("ls-files", "--others", "--exclude-standard");
  if (base) return [...git("diff", "--name-only", "--no-renames", "--merge-base", base), ...uncommitted];
  const since = Number(git("log", "-1", "--format=%ct")[0]) - recentHours * 3600;
  const recent = git("log", `--since=${since}`, "--format=", "--name-only", "--no-renames");
  return [...new Set([...recent, ...git("diff", "--name-only", "--no-renames", "HEAD"), ...uncommitted])];
}

const packageOf = (path) => /^packages\/[^/]+\/[^/]+(?=\/)/.exec(path)?.[0];

/** For each package that `start` needs, the length of the shortest chain of dependencies to it. */
function distancesFrom(start) {
  const distances = new Map(start.map((directory) => [directory, 0]));
  for (const [directory, distance] of distances)
    for (const next of dependencies.get(directory) ?? []) if (!distances.has(next)) distances.set(next, distance + 1);
  return distances;
}

const manifests = packageDirectories().map((directory) => ({ directory, ...manifestOf(directory) }));
const dependencies = new Map(
  manifests.map(({ directory, dependencies, devDependencies }) => [
    directory,
    manifests.filter(({ name }) => name in { ...dependencies, ...devDependencies }).map((other) => other.directory),
  ]),
);
/** A lab runs every package, and every package needs the build. */
const remote = manifests.length;

/** The contract of the namespaces and Compose backends. */
const contract = `${e2e}/src/same-lab.e2e.test.ts`;
const composePackages = distancesFrom([
  ...["lab/lab", "store/store", "tools/experiments", "tools/lab-commands"].map((name) => `packages/${name}`),
  ...packageDirectories().filter((directory) => directory.startsWith("packages/components/")),
]);
/** What builds and starts a Compose lab, and what the contract runs on it. */
const composeFiles = [
  /^(deploy\/(?!kind-action\/)|proto\/|packages\/apps\/cli\/src\/launchers\/|scripts\/src\/package\/|scripts\/(setup|translate)\.mjs$)/,
  /^(\.dockerignore|package(-lock)?\.json|examples\/(README\.md|(experiments\/)?[^/]+\.yaml))$/,
];

function isUsedByCompose(changed) {
  if (/\.test\.ts$|\/testdata\/|^(?!examples\/).*\.md$/.test(changed)) return false;
  return composePackages.has(packageOf(changed)) || composeFiles.some((pattern) => pattern.test(changed));
}

/**
 * How far a changed file is from the test file `path`: 0 for itself and for a file that it names, 1 for its own package or one that it is
 * about, and one more for each dependency from there. Infinity if the change cannot affect it.
 * The contract of the backends comes before all others, at -1, if a Compose lab uses the file.
 */
function distanceFunctionOf(path) {
  const source = readFileSync(`${root}${path}`, "utf8");
  const own = packageOf(path);
  const about = Object.keys(subjects).filter((name) => own === e2e && subjects[name].test(basename(path)));
  const distances = distancesFrom(own === e2e ? about.map((name) => `packages/${name}`) : [own]);
  return (changed) => {
    const isImported = dirname(changed) === dirname(path) && source.includes(`"./${basename(changed, ".ts")}.js"`);
    if (path === contract && isUsedByCompose(changed)) return -1;
    if (changed === path || (changed.includes("/") && source.includes(changed))) return 0;
    if (/\.test\.ts$|^(?!docs\/course\/).*\.md$/.test(changed)) return Number.POSITIVE_INFINITY;
    if (isImported) return 1;
    const directory = changed.startsWith("docs/course/") ? "packages/tools/course" : packageOf(changed);
    return 1 + (distances.get(directory) ?? (own === e2e || directory === undefined ? remote : Number.POSITIVE_INFINITY));
  };
}

/**
 * Divides slow files into `selected`, `overBudget` and `unaffected`. The nearest to a change come first, and among those the ones with
 * the most changed files per second. They are selected while their times, by `secondsOf`, add up to at most `secondsMax`.
 */
export function selectByChange(paths, changed, secondsOf, secondsMax) {
  const files = paths.map((path) => {
    const distances = changed.map(distanceFunctionOf(path));
    const distance = Math.min(...distances);
    return { path, distance, worth: distances.filter((one) => one <= distance + 1).length / secondsOf(path) };
  });
  const affected = files.filter(({ distance }) => Number.isFinite(distance));
  const selection = { selected: [], overBudget: [], unaffected: paths.filter((path) => !affected.some((file) => file.path === path)) };
  let secondsLeft = secondsMax;
  for (const { path } of affected.sort((a, b) => a.distance - b.distance || b.worth - a.worth)) {
    const fits = secondsOf(path) <= secondsLeft;
    selection[fits ? "selected" : "overBudget"].push(path);
    if (fits) secondsLeft -= secondsOf(path);
  }
  return selection;
}
