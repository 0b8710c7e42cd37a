// The `lenj` command's side of the supervisor's socket.

import { request } from "node:http";
import { createInterface } from "node:readline";
import type { HostFlow } from "../../backends/namespaces/network/host-flows.js";
import { descendantsOf } from "../../host/drivers/process-tree.js";
import { type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { type LabStatus, type ProgressEvent, sessionHeader } from "../control.js";
import type { ServiceProxy as Entrance } from "../lab-client.js";

/** The supervisor did not answer: the lab is down, or crashed. */
export class LabDownError extends Error {
  override readonly name = "LabDownError";
}

export type RequestParameters = Readonly<Record<string, string | undefined>>;

/** Changes that the lab undoes when the session is closed or this process dies. */
export interface Session {
  /** Returns a description of what was done. With the parameter `forMs`, the lab undoes the change after that time at the latest. */
  post(path: string, parameters?: RequestParameters): Promise<string>;
  /** Resolves when the lab has tried each undo once; it keeps retrying those that failed. Idempotent. */
  close(): Promise<void>;
}

export class ControlClient {
  constructor(readonly lab: Lab) {}

  async isUp(): Promise<boolean> {
    if (readLabPid(this.lab) === undefined) return false;
    try {
      await this.#call("GET", "/status");
      return true;
    } catch (error) {
      if (error instanceof LabDownError) return false;
      throw error;
    }
  }

  /** The status with pids as the supervisor sees them: cheaper to ask for again and again. */
  async look(): Promise<LabStatus> {
    return (await this.#call("GET", "/status")) as LabStatus;
  }

  async flows(): Promise<HostFlow[]> {
    return (await this.#call("GET", "/flows")) as HostFlow[];
  }

  /** The status with pids as this process sees them. */
  async status(): Promise<LabStatus> {
    const status = await this.look();
    const translate = pidTranslation(this.lab);
    return {
      ...status,
      processes: status.processes.map((process) => ({
        ...process,
        pid: process.pid === null ? null : (translate.get(process.pid) ?? null),
      })),
    };
  }

  /** Returns what was done, in words. */
  async post(path: string, parameters: RequestParameters = {}): Promise<string> {
    const given = Object.entries(parameters).filter((entry): entry is [string, string] => entry[1] !== undefined);
    const { text = "" } = (await this.#call("POST", `${path}?${new URLSearchParams(given).toString()}`)) as { text?: string };
    return text;
  }

  /** A way to the cluster's Services, whose addresses mean nothing outside the lab. */
  async enter(): Promise<Entrance> {
    const session = await this.openSession();
    try {
      await session.post("/gateway");
    } catch (error) {
      await session.close();
      throw error;
    }
    return { server: this.server, close: () => session.close() };
  }

  async openSession(): Promise<Session> {
    const response = await this.#open("GET", "/session");
    response.resume().on("error", () => {}); // The lab stopped; the next request reports that.
    const session = response.headers[sessionHeader];
    if (typeof session !== "string")
      throw new Error("The lab was started by an older version of Lenj. Restart it with `lenj down` and `lenj up`.");
    return {
      post: (path, parameters) => this.post(path, { ...parameters, session }),
      close: async () => {
        if (response.destroyed) return;
        await this.post("/session-end", { session }).finally(() => response.destroy());
      },
    };
  }

  /** What the lab wants of its helper, one a line; ends with the supervisor. */
  wanted(what: "images" | "ports"): Promise<import("node:http").IncomingMessage> {
    return this.#open("GET", `/wanted-${what}`);
  }

  /** Resolves when the supervisor has ended, however it did. */
  async untilEnd(): Promise<void> {
    const response = await this.#open("GET", "/life");
    response.resume().on("error", () => {});
    await new Promise<void>((resolve) => response.once("close", resolve));
  }

  async *progress(signal?: AbortSignal): AsyncIterable<ProgressEvent> {
    const response = await this.#open("GET", "/progress");
    signal?.addEventListener("abort", () => response.destroy());
    for await (const line of createInterface({ input: response })) yield JSON.parse(line) as ProgressEvent;
  }

  /** Opens tunnels, too. */
  get server(): { readonly socketPath: string } {
    return { socketPath: `${this.lab.paths.sockets}/control.sock` };
  }

  /** Why nobody listens there. */
  #silence(): string {
    return this.lab.config.containers === undefined
      ? "is not running: start it with `lenj up`"
      : "is made of containers, where this cannot be done: see deploy/README.md";
  }

  async #call(method: string, path: string): Promise<unknown> {
    const response = await this.#open(method, path);
    let text = "";
    for await (const chunk of response.setEncoding("utf8")) text += chunk as string;
    const body = text === "" ? {} : (JSON.parse(text) as { error?: string });
    if (response.statusCode !== 200)
      throw new Error((body as { error?: string }).error ?? `The supervisor answered ${response.statusCode}`);
    return body;
  }

  #open(method: string, path: string): Promise<import("node:http").IncomingMessage> {
    return new Promise((resolve, reject) => {
      const call = request({ ...this.server, method, path }, resolve);
      call.once("error", (cause) => reject(new LabDownError(`The lab in ${this.lab.paths.state} ${this.#silence()}`, { cause })));
      call.end();
    });
  }
}

/** From pids in the lab's pid namespace to pids in this one: the kernel lists both for every process of the lab. */
function pidTranslation(lab: Lab): ReadonlyMap<number, number> {
  const world = readLabPid(lab);
  const processes = world === undefined ? [] : descendantsOf(world);
  return new Map(processes.flatMap(({ pid, nestedPids: [inside] }) => (inside === undefined ? [] : [[inside, pid]])));
}
