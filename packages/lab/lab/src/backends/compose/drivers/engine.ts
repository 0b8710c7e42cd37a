// The containers of one compose project, by the `docker` command.
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { run } from "../../../host/drivers/run.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { type ComposeConfig, type Container, isStartedByCompose, projectOf } from "../status.js";

/** An image that compose built hands the label of its project on to every container; this one only those of services have. */
const serviceLabel = "com.docker.compose.config-hash";

export class ContainerEngine {
  #project: string | undefined;

  constructor(readonly lab: Lab) {}

  async ids(...filters: string[]): Promise<string[]> {
    this.#project ??= await this.#findProject();
    return await this.#list([`label=com.docker.compose.project=${this.#project}`, `label=${serviceLabel}`, ...filters], "{{.ID}}");
  }

  async containers(): Promise<Container[]> {
    const ids = await this.ids();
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

  async #findProject(): Promise<string> {
    const { state } = this.lab.paths;
    const config: ComposeConfig = this.lab.config;
    if (!isStartedByCompose(config)) return projectOf(config);
    // Not by its volume: Docker Desktop knows a bind mount by another path than the host does.
    const [project] = await this.#list([`id=${config.writtenBy}`], '{{.Label "com.docker.compose.project"}}');
    if (!project) throw new Error(`No containers belong to ${state}: start them with \`docker compose up -d\``);
    return project;
  }

  async #list(filters: readonly string[], format: string): Promise<string[]> {
    const text = await this.docker("ps", "--all", ...filters.map((filter) => `--filter=${filter}`), "--format", format);
    return text.split("\n").filter((line) => line !== "");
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
