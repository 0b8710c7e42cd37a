// postStart and preStop hooks. Upstream: pkg/kubelet/lifecycle/handlers.go.
import { delay, emulatedRelease } from "@lenj/base";
import { concatBytes, decodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import type { CommandResult } from "../cri/container-runtime.js";
import { describeCRIError } from "../cri/core/errors.js";
import type { PodPorts } from "./pod-ports.js";

export interface HookInput {
  readonly containerID: string;
  readonly container: corev1.Container;
  readonly podIP: string;
  /** Upper bound; 0: none. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Runs one hook to its end. Rejects with an Error whose message belongs into an Event. */
export async function runHook(
  ports: Pick<PodPorts, "cri" | "clock" | "getHTTP">,
  handler: corev1.LifecycleHandler,
  input: HookInput,
): Promise<void> {
  if (handler.exec !== undefined) {
    const command = handler.exec.command ?? [];
    let response: CommandResult;
    try {
      response = await ports.cri.execSync(input.containerID, command, input.timeoutMs / 1000, { signal: input.signal });
    } catch (error) {
      throw new Error(
        `Exec lifecycle hook (${command.join(" ")}) for Container ${JSON.stringify(input.container.name)} failed - error: ${describeCRIError(error)}`,
        { cause: error },
      );
    }
    if (response.exitCode === 0) return;
    const output = decodeUTF8(concatBytes([response.stdout, response.stderr]));
    throw new Error(
      `Exec lifecycle hook (${command.join(" ")}) for Container ${JSON.stringify(input.container.name)} failed - error: command '${command.join(" ")}' exited with ${response.exitCode}: ${output}`,
    );
  }
  if (handler.httpGet !== undefined) {
    // Any HTTP response counts as success, as upstream.
    await ports.getHTTP(handler.httpGet, input, {
      timeoutMs: input.timeoutMs === 0 ? 60_000 : input.timeoutMs,
      userAgent: `kube-lifecycle/${emulatedRelease()}`,
    });
    return;
  }
  if (handler.sleep !== undefined) {
    const sleepMs = handler.sleep.seconds * 1000;
    await delay(ports.clock, input.timeoutMs === 0 ? sleepMs : Math.min(sleepMs, input.timeoutMs), input.signal);
    return;
  }
  if (handler.tcpSocket !== undefined) return;
  throw new Error("invalid handler: must specify exec, httpGet or sleep");
}
