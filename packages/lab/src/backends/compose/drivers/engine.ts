// The containers of one compose project, by the `docker` command.
import type { ChildProcess } from "node:child_process";
import { request } from "node:http";
import { createInterface } from "node:readline";
import { run } from "../../../host/drivers/run.js";
import type { Container } from "../status.js";

/** An image that compose built hands the label of its project on to every container; this one only those of services have. */
const startedByCompose = "com.docker.compose.config-hash";

export class ContainerEngine {
  #project: string | undefined;

  /** `state`: the folder that the project has its administrator's credentials written to; by it the project is found. */
  constructor(readonly state: string) {}

  async containers(): Promise<Container[]> {
    this.#project ??= await this.#findProject();
    const ids = await this.#list([`label=com.docker.compose.project=${this.#project}`, `label=${startedByCompose}`], "{{.ID}}");
    return ids.length === 0 ? [] : (JSON.parse(await this.docker("inspect", ...ids)) as Container[]);
  }

  docker(...args: string[]): Promise<string> {
    return run("docker", args);
  }

  async #findProject(): Promise<string> {
    const [project] = await this.#list([`volume=${this.state}`], '{{.Label "com.docker.compose.project"}}');
    if (!project) throw new Error(`No containers belong to ${this.state}: start them with \`docker compose up -d\``);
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
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      complaint += text;
    });
    if (child.stdout !== null) createInterface({ input: child.stdout }).once("line", resolve);
    child.stdin?.on("error", () => {}); // It ended first, and says why.
    child.once("error", reject);
    child.once("close", () => reject(new Error(`${failure}: ${complaint.trim()}`)));
  });
}

const answerMsMax = 1_000;

/** A page of a container's own server; undefined when it does not answer in time. */
export function readPage(url: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const call = request(url, { timeout: answerMsMax }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      response.once("end", () => resolve(text));
    });
    call.once("timeout", () => call.destroy());
    call.once("error", () => resolve(undefined)).once("close", () => resolve(undefined));
    call.end();
  });
}
