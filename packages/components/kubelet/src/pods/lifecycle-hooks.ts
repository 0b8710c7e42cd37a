// postStart and preStop hooks. Upstream: pkg/kubelet/lifecycle/handlers.go.
import { quote } from "@lenj/apimachinery";
import { delay } from "@lenj/base";
import { concatBytes, decodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import type { CommandResult } from "../cri/container-runtime.js";
import { describeCRIError } from "../cri/core/errors.js";
import { formatHost, PlainHTTPError, resolvePort } from "../probes/http-get.js";
import { formatPod } from "./core/identity.js";
import type { PodPorts } from "./pod-ports.js";

export interface HookInput {
  readonly pod: corev1.Pod;
  readonly containerID: string;
  readonly container: corev1.Container;
  /** As the runtime reports it. A sandbox in the host's network has none, so its HTTP hooks need a `host`. */
  readonly podIP: string;
  /** Upper bound of a command or a sleep; 0: none. A request lasts as long as its connection. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

type HookPorts = Pick<PodPorts, "cri" | "clock" | "getHTTP" | "events">;

/** Runs one hook to its end. Rejects with an Error whose message is the container's waiting message. */
export async function runHook(ports: HookPorts, handler: corev1.LifecycleHandler, input: HookInput): Promise<void> {
  const { exec, httpGet, sleep } = handler;
  if (exec !== undefined) return runCommand(ports, exec.command ?? [], input);
  if (httpGet !== undefined)
    return sendRequest(ports, httpGet, input).catch((error: Error) => {
      throw new Error(`HTTP ${describeFailure(httpGet.path ?? "", input, error.message)}`, { cause: error });
    });
  // The API accepts a tcpSocket, but no kubelet runs it.
  if (sleep === undefined) throw new Error(`Cannot run handler: invalid handler: ${JSON.stringify(handler)}`);
  const sleepMs = sleep.seconds * 1000;
  await delay(ports.clock, input.timeoutMs === 0 ? sleepMs : Math.min(sleepMs, input.timeoutMs), input.signal);
}

const describeFailure = (subject: string, { pod, container }: HookInput, why: string): string =>
  `lifecycle hook (${subject}) for Container ${JSON.stringify(container.name)} in Pod ${JSON.stringify(formatPod(pod))} failed - error: ${why}`;

async function runCommand({ cri }: HookPorts, command: readonly string[], input: HookInput): Promise<void> {
  const line = command.join(" ");
  const describe = (why: string, output: string): string => `Exec ${describeFailure(`[${line}]`, input, why)}, message: ${quote(output)}`;
  let response: CommandResult;
  try {
    response = await cri.execSync(input.containerID, command, input.timeoutMs / 1000, { signal: input.signal });
  } catch (error) {
    throw new Error(describe(describeCRIError(error), ""), { cause: error });
  }
  const { exitCode, stdout, stderr } = response;
  if (exitCode !== 0)
    throw new Error(
      describe(`command '${line}' exited with ${exitCode}: ${decodeUTF8(stderr)}`, decodeUTF8(concatBytes([stdout, stderr]))),
    );
}

/** Any HTTP response counts as success. */
async function sendRequest(ports: HookPorts, action: corev1.HTTPGetAction, input: HookInput): Promise<void> {
  const host = action.host || input.podIP;
  if (host === "") throw new Error("failed to find networking container: the sandbox has no IP address, and the hook names no host");
  const options = { timeoutMs: 0, sender: "lifecycle", signal: input.signal } as const;
  try {
    await ports.getHTTP(action, input, options);
  } catch (error) {
    if (!(error instanceof PlainHTTPError)) throw error;
    // Kubelets once ignored the scheme, so they repeat the request over HTTP, without credentials.
    const httpHeaders = (action.httpHeaders ?? []).filter(({ name }) => name.toLowerCase() !== "authorization");
    await ports.getHTTP({ ...action, scheme: "HTTP", httpHeaders }, input, options).catch(() => Promise.reject(error));
    const address = `${formatHost(host)}:${resolvePort(action.port, input.container)}`;
    const message = `request to HTTPS lifecycle hook ${address} got HTTP response, retry with HTTP succeeded`;
    ports.events.record(input.pod, "Warning", "LifecycleHTTPFallback", message);
  }
}
