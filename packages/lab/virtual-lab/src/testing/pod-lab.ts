// A virtual lab for the tests of its pods, driven by kubectl.

import { readFileSync } from "node:fs";
import { delay } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import type { Fault } from "@lenj/faults";
import { createKubectl } from "@lenj/kubectl/kubectl";
import { standardCommands } from "@lenj/shell/commands";
import { MemoryFiles } from "@lenj/shell/files";
import { inputOf } from "@lenj/shell/process";
import { Shell } from "@lenj/shell/shell";
import type { VirtualLab } from "../types.js";
import { startVirtualLab } from "../virtual-lab.js";

export class PodLab {
  readonly #shell: Shell;

  private constructor(readonly virtual: VirtualLab) {
    const commands = {
      ...standardCommands,
      ...virtual.nodes.get("node-1")?.commands,
      kubectl: createKubectl({ transport: virtual.user.transport }),
    };
    this.#shell = new Shell({ commands, files: new MemoryFiles(), clock: virtual.clock });
  }

  static async start(): Promise<PodLab> {
    return new PodLab(await startVirtualLab({ seed: 1, nodes: 2 }));
  }

  /** Both output streams, trimmed. */
  async run(script: string, input = ""): Promise<string> {
    const output: string[] = [];
    const write = (text: string): void => void output.push(text);
    await this.virtual.finish(
      this.#shell.run(script, { stdin: inputOf(input), stdout: write, stderr: write, signal: new AbortController().signal }),
    );
    return output.join("").trim();
  }

  exec(pod: string, script: string): Promise<string> {
    return this.run(`kubectl exec ${pod} -- sh -c "$(cat)" 2>&1 | grep -v '^command terminated'`, script);
  }

  field(object: string, path: string): Promise<string> {
    return this.run(`kubectl get ${object} -o 'jsonpath={${path}}'`);
  }

  /** Fails if the text does not match within 150 attempts, a second apart. */
  async until(read: () => Promise<string>, expected: string | RegExp): Promise<void> {
    let text = await read();
    for (let left = 150; left > 0 && !(typeof expected === "string" ? text.includes(expected) : expected.test(text)); left--) {
      await this.virtual.finish(delay(this.virtual.clock, 1_000));
      text = await read();
    }
    expect(text).toMatch(expected);
  }

  async apply(manifest: string): Promise<void> {
    expect(await this.run("kubectl apply -f - && echo applied", manifest)).toMatch(/applied$/);
  }

  async applyExamples(...names: string[]): Promise<void> {
    for (const name of names) await this.apply(readFileSync(lenjPath(`examples/${name}.yaml`), "utf8"));
  }

  /** It has the label app=NAME, and one container of the web image. */
  createPod(name: string, container: object = {}, spec: object = {}): Promise<void> {
    const containers = [{ name: "main", image: "lenj.local/web:1", ...container }];
    return this.apply(
      JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name, labels: { app: name } }, spec: { containers, ...spec } }),
    );
  }

  async whenReady(...pods: string[]): Promise<void> {
    for (const pod of pods) await this.until(() => this.field(`pod ${pod}`, '.status.conditions[?(@.type=="Ready")].status'), /^True$/);
  }

  async during(fault: Fault, check: () => Promise<unknown>): Promise<void> {
    const { lab } = this.virtual.user;
    await this.virtual.finish(lab.inject(fault));
    try {
      await check();
    } finally {
      await this.virtual.finish(lab.clear({}));
    }
  }
}
