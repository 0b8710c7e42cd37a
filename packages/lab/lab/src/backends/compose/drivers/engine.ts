// The containers of one compose project, by the `docker` command.
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { run } from "../../../host/drivers/run.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { type Container, isStartedByCompose, projectOf } from "../status.js";

/** An image that compose built hands the label of its project on to every container; this one only those of services have. */
const serviceLabel = "com.docker.compose.config-hash";

export class ContainerEngine {
  constructor(readonly lab: Lab) {}

  /** They select the lab's containers. */
  get filters(): string[] {
    return [`label=com.docker.compose.project=${projectOf(this.lab.config)}`, `label=${serviceLabel}`];
  }

  async ids(...filters: string[]): Promise<string[]> {
    const text = await this.docker("ps", "--all", "--quiet", ...[...this.filters, ...filters].map((filter) => `--filter=${filter}`));
    return text.split("\n").filter((line) => line !== "");
  }

  async containers(): Promise<Container[]> {
    const ids = await this.ids();
    const { config, paths } = this.lab;
    if (ids.length === 0 && isStartedByCompose(config))
      throw new Error(`No containers belong to ${paths.state}: start them with \`docker compose up -d\``);
    return ids.length === 0 ? [] : (JSON.parse(await this.docker("inspect", ...ids)) as Container[]);
  }

  docker(...args: string[]): Promise<string> {
    return run("docker", args);
  }

  /** Unlike `docker exec`, this works on a stopped container. */
  async writeFile({ Id }: Container, path: string, text: string): Promise<void> {
    const directory = mkdtempSync(join(tmpdir(), "lenj-file-"));
    try {
      writeFileSync(join(directory, "file"), text);
      await this.docker("cp", join(directory, "file"), `${Id}:${path}`);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
}

/** What a `docker run` prints first. Rejects with `failure` and its complaint when it ends before. */
export function firstLine(child: ChildProcess, failure: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let complaint = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => (complaint = (complaint + text).slice(-2_000)));
    if (child.stdout !== null) createInterface({ input: child.stdout }).once("line", resolve);
    child.stdin?.on("error", () => {}); // It ended first, and says why.
    child.once("error", reject);
    child.once("close", () => reject(new Error(`${failure}: ${complaint.trim()}`)));
  });
}
