// `npm run release -- VERSION`: sets the version, records the public surface, and builds the packages in dist/release. It commits,
// tags and publishes nothing. After a failure, run it again with the same version.
import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { lenjVersion } from "@lenj/base/installation";
import { root } from "./checkout.js";

const [version = "", ...rest] = process.argv.slice(2);

function refuse(reason: string): never {
  process.stderr.write(`Cannot release${version && ` ${version}`}: ${reason}\n`);
  process.exit(2);
}

function run(command: string): void {
  process.stdout.write(`[release] ${command}\n`);
  const { status } = spawnSync(command, { cwd: root, shell: true, stdio: ["ignore", "inherit", "inherit"] });
  if (status === 0) return;
  process.stderr.write(`The release of ${version} is incomplete. Fix the failure above, and run the command again.\n`);
  process.exit(1);
}

if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version) || rest.length > 0) refuse("name one version, as in `npm run release -- 1.2.3`.");
if (version.localeCompare(lenjVersion(), "en", { numeric: true }) < 0) refuse(`the current version is ${lenjVersion()}.`);
if (spawnSync("git", ["rev-parse", "--verify", "--quiet", `refs/tags/v${version}`], { cwd: root }).status === 0)
  refuse(`the tag v${version} exists. Choose a higher version.`);
const [, heading, notes = ""] =
  /^## (\S+).*\n((?:(?!## ).*\n)*)/m.exec(readFileSync(`${root}CHANGELOG.md`, "utf8").replaceAll("\r", "")) ?? [];
if (heading !== version || notes.trim() === "")
  refuse(`CHANGELOG.md must begin with a section "## ${version}" that says what users get and must do.`);

// A break stops the release before anything has changed.
run("node scripts/dist/surface/main.js");
run("npx buf breaking --against proto/lenj/released.binpb");
run(`npm version ${version} --allow-same-version --no-git-tag-version --ignore-scripts`);
run("node scripts/dist/surface/main.js --record");
run("npx buf build --path proto/lenj --exclude-path proto/lenj/typed --exclude-source-info -o proto/lenj/released.binpb");
rmSync(`${root}dist/release`, { recursive: true, force: true });
run("node scripts/dist/package.js dist/release");
run("node scripts/dist/package.js dist/release go python");
process.stdout.write(
  `The packages are in dist/release. Next:\n  git commit --all --message "release: ${version}"\n  git tag v${version}\n`,
);
