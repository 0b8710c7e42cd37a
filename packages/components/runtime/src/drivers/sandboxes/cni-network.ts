// Invokes the CNI plugins of an external network configuration.
//
// N1. CHECK and DEL get the same input as ADD, even if the configuration has changed.
// Source: containernetworking/cni SPEC.md (1.1.0), libcni.

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { outcomeOf } from "@lenj/base";
import {
  type Attachment,
  addressesOf,
  type Command,
  describeFailure,
  isSince,
  type NetworkList,
  type NetworkPlugin,
  pluginEnvironment,
  pluginInput,
} from "../../core/cni/network-list.js";
import { RuntimeError } from "../../core/errors.js";
import type { CNIRecord } from "../../core/records.js";

const pluginMsMax = 120_000;

export class CNINetwork {
  /** `programs`: the directories of the plugins' binaries. */
  constructor(readonly programs: readonly string[]) {}

  /** Throws RuntimeError if the binary of a plugin, or of its IPAM plugin, is missing. */
  checkInstalled({ plugins }: NetworkList): void {
    for (const { type, ipam } of plugins)
      for (const one of [type, (ipam as Partial<NetworkPlugin> | undefined)?.type]) if (one) this.#findProgram(one);
  }

  #findProgram(type: string): string {
    const { programs } = this;
    const program = programs.map((directory) => `${directory}/${type}`).find((path) => existsSync(path));
    if (program === undefined)
      throw new RuntimeError("NOT_FOUND", `failed to find plugin ${JSON.stringify(type)} in path [${programs.join(" ")}]`);
    return program;
  }

  /** Rejects with the failed plugin's words; what was done until then is for `remove` to undo. */
  async add(pod: Attachment, { list, ranges, result }: CNIRecord): Promise<{ result: unknown; addresses: string[] }> {
    for (const plugin of list.plugins)
      result = JSON.parse(
        await this.#call("ADD", { pod, plugin, input: pluginInput(list, plugin, { config: pod.config, ranges }, result) }),
      );
    return { result, addresses: addressesOf(result) };
  }

  async remove(pod: Attachment, { list, ranges, result }: CNIRecord): Promise<void> {
    const before = isSince(list, "0.4.0") ? result : undefined;
    for (const plugin of [...list.plugins].reverse())
      await this.#call("DEL", { pod, plugin, input: pluginInput(list, plugin, { config: pod.config, ranges }, before) });
  }

  /** Rejects where a plugin finds its part of the network damaged. */
  async check(pod: Attachment, { list, ranges, result }: CNIRecord): Promise<void> {
    if (list.disableCheck === true || !isSince(list, "0.4.0")) return;
    for (const plugin of list.plugins)
      await this.#call("CHECK", { pod, plugin, input: pluginInput(list, plugin, { config: pod.config, ranges }, result) });
  }

  async #call(command: Command, call: { pod: Attachment; plugin: NetworkPlugin; input: string }): Promise<string> {
    const { type } = call.plugin;
    const { programs } = this;
    const program = this.#findProgram(type);
    const env = { PATH: process.env["PATH"] ?? "", ...pluginEnvironment(command, call.pod, programs) };
    const child = spawn(program, [], { env, timeout: pluginMsMax, killSignal: "SIGKILL" });
    const { code, stdout, stderr } = await outcomeOf(child, call.input).catch((error: Error) => {
      throw new RuntimeError("NOT_FOUND", `cannot run ${program}: ${error.message}`);
    });
    if (code !== 0) throw new RuntimeError("UNKNOWN", describeFailure(type, command, stdout || stderr));
    return stdout;
  }
}
