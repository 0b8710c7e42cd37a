// Performs the user's steps with kubectl, so that each does what it would do when typed.
import type { LabSession } from "@lenj/lab/api/lab-client";
import type { Action } from "../experiment.js";
import type { Commands } from "./commands.js";
import type { Environment } from "./environment.js";
import { TimeoutError, withTimeout } from "./waiting.js";

const uncordonMsMax = 30_000;

export class Actions {
  readonly #cordoned = new Set<string>();

  /** `objects` owns what the steps apply. */
  constructor(
    readonly environment: Environment,
    readonly commands: Commands,
    readonly objects: LabSession,
  ) {}

  async perform(action: Action, signal: AbortSignal): Promise<void> {
    await withTimeout(action.timeoutMs, signal, (own) => this.#perform(action, own)).catch((cause: Error) => {
      throw cause instanceof TimeoutError ? new Error(`it did not finish within ${action.timeoutMs / 1_000} s`, { cause }) : cause;
    });
  }

  /** Uncordons the nodes that a step cordoned. */
  async close(): Promise<void> {
    if (this.#cordoned.size > 0) await this.commands.kubectl(["uncordon", ...this.#cordoned], AbortSignal.timeout(uncordonMsMax));
    this.#cordoned.clear();
  }

  async #perform(action: Action, signal: AbortSignal): Promise<unknown> {
    const { commands, objects } = this;
    const { namespace } = action;
    const kubectl = (...args: string[]): Promise<string> => commands.kubectl([...args, `--namespace=${namespace}`], signal);
    switch (action.type) {
      case "apply":
        return await this.environment.applyManifests([action.file], { namespace, commands, session: objects, signal });
      case "rollout": {
        const { workload, image } = action;
        if (image === undefined) await kubectl("rollout", "restart", workload);
        else if ((await kubectl("set", "image", workload, image.includes("=") ? image : `*=${image}`)) === "")
          throw new Error(`${workload} already has the image ${image}`);
        return await kubectl("rollout", "status", workload);
      }
      case "scale":
        return await kubectl("scale", action.workload, `--replicas=${action.replicas}`);
      case "drain":
        if ((await kubectl("get", "node", action.node, "--output=jsonpath={.spec.unschedulable}")) !== "true")
          this.#cordoned.add(action.node);
        return await kubectl("drain", action.node, "--ignore-daemonsets", "--delete-emptydir-data");
      case "run":
        return await commands.run(action, signal);
    }
  }
}
