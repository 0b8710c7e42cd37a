// Starts a test's node in a node sandbox and talks to it.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { pollUntil, SystemClock } from "@lenj/base";
import { describeNeeding, type Need } from "@lenj/base/testing";
import type { KubeObject, resources } from "@lenj/client";
import { testImage } from "./containerd-node.js";
import { embeddedTestImage } from "./embedded-node.js";
import type { HostRequest } from "./node-host.js";
import { removeNodeSandboxCgroups } from "./sandbox-cgroups.js";
import { nodeSandboxScript } from "./sandbox-script.js";

type Resource = keyof typeof resources;

export type TestRuntime = "containerd" | "lenj";

/** What a node sandbox with this container runtime needs from the host. */
export function nodeNeeds(runtime: TestRuntime): Need[] {
  return ["root", "ip", "busybox", runtime === "lenj" ? "nft" : "containerd"];
}

/** Runs a suite on containerd and on the embedded runtime. `image` is busybox, as that runtime names it. */
export function describeEachRuntime(name: string, body: (runtime: TestRuntime, image: string) => void, moreNeeds: Need[] = []): void {
  describeNeeding([...nodeNeeds("containerd"), ...moreNeeds], `${name} on containerd`, () => body("containerd", testImage));
  describeNeeding([...nodeNeeds("lenj"), ...moreNeeds], `${name} on lenj`, () => body("lenj", embeddedTestImage));
}

export class NodeSandbox {
  #sequence = 0;
  readonly #waiting = new Map<number, { resolve: (value: unknown) => void; reject: (error: Error) => void }>();

  private constructor(
    readonly name: string,
    readonly directory: string,
    readonly child: ChildProcess,
  ) {
    child.on("message", (answer: { id: number; result?: unknown; error?: string }) => {
      const waiting = this.#waiting.get(answer.id);
      this.#waiting.delete(answer.id);
      if (answer.error !== undefined) waiting?.reject(new Error(answer.error));
      else waiting?.resolve(answer.result);
    });
    child.once("exit", (code, signal) => {
      for (const waiting of this.#waiting.values()) waiting.reject(new Error(`The node sandbox exited (${code ?? signal})`));
      this.#waiting.clear();
    });
  }

  /** `runtime`: "containerd", "lenj" for the embedded one, or the socket of one that the caller runs. `kubelet`: upstream's program. */
  static async start(
    options: { readonly runtime?: string; readonly flags?: readonly string[]; readonly init?: "systemd"; readonly kubelet?: string } = {},
  ): Promise<NodeSandbox> {
    const directory = await mkdtemp(join(tmpdir(), "lenj-kubelet-"));
    const name = directory.split("/").at(-1) as string;
    const host = fileURLToPath(new URL("./node-host.js", import.meta.url));
    const { runtime = "containerd", kubelet = "" } = options;
    const child = spawn("sh", ["-c", nodeSandboxScript, "sh", name, process.execPath, host, directory, runtime, kubelet], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      env: { ...process.env, NODE_SANDBOX_INIT: options.init ?? "" },
    });
    const sandbox = new NodeSandbox(name, directory, child);
    try {
      await sandbox.call("start", ...(options.flags ?? []));
    } catch (error) {
      await sandbox.close();
      throw error;
    }
    return sandbox;
  }

  call<T>(method: HostRequest["method"], ...args: unknown[]): Promise<T> {
    const id = ++this.#sequence;
    return new Promise<T>((resolve, reject) => {
      this.#waiting.set(id, { resolve: resolve as (value: unknown) => void, reject });
      this.child.send({ id, method, args } satisfies HostRequest);
    });
  }

  create<T extends KubeObject>(resource: Resource, object: T): Promise<T> {
    return this.call("create", resource, object);
  }

  get<T extends KubeObject>(resource: Resource, namespace: string, name: string): Promise<T | undefined> {
    return this.call("get", resource, namespace, name);
  }

  list<T extends KubeObject>(resource: Resource): Promise<T[]> {
    return this.call("list", resource);
  }

  /** Runs a program inside the node sandbox. */
  run(program: string, ...args: string[]): Promise<{ code: number; text: string }> {
    return this.call("run", program, ...args);
  }

  /** Polls until `check` accepts the result; rejects with the last result after `timeoutMs`. */
  async until<T>(ask: () => Promise<T>, check: (value: T) => boolean, timeoutMs = 30_000): Promise<T> {
    let value!: T;
    if (await pollUntil(async () => check((value = await ask())), { clock: new SystemClock(), timeoutMs })) return value;
    throw new Error(`Not reached in ${timeoutMs} ms; last seen: ${JSON.stringify(value, undefined, 1)}`);
  }

  /** Kills the node sandbox with everything in it and removes what it left. */
  async close(): Promise<void> {
    const exited =
      this.child.exitCode !== null || this.child.signalCode !== null
        ? Promise.resolve()
        : new Promise((resolve) => this.child.once("exit", resolve));
    this.child.kill("SIGKILL");
    await exited;
    await removeNodeSandboxCgroups(this.name);
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
  }
}
