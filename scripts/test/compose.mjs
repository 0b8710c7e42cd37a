// The Docker Compose of the full suite. Debian 12 packages only version 1, which cannot read deploy/docker-compose.yml.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { kubectlDirectory } from "./kubectl.mjs";

const plugins = ["/usr/libexec", "/usr/lib", "/usr/local/lib"].map((directory) => `${directory}/docker/cli-plugins/docker-compose`);
const condaPackage = "docker-compose=5.5.1";

/** Puts the host's Compose plugin on every test's PATH, or else conda-forge's if micromamba is installed. */
export function provideCompose() {
  const [link, prefix] = [`${kubectlDirectory}/docker-compose`, `${kubectlDirectory}/compose`];
  if (existsSync(link)) return;
  mkdirSync(kubectlDirectory, { recursive: true });
  const install = ["create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", condaPackage];
  if (!plugins.some(existsSync)) spawnSync("micromamba", install, { stdio: ["ignore", "ignore", "inherit"] });
  const found = [...plugins, `${prefix}/bin/docker-compose`].find(existsSync);
  rmSync(link, { force: true });
  if (found !== undefined) symlinkSync(found, link);
}
