// The four probe handlers. Their messages become events, so they match upstream's.

import { quote } from "@lenj/apimachinery";
import { startDeadline } from "@lenj/base";
import { concatBytes, decodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import type { ContainerRuntime } from "../cri/container-runtime.js";
import { criDeadlineExceeded, criErrorCode, describeCRIError } from "../cri/core/errors.js";
import { formatDelay } from "../pods/core/backoff.js";
import { expand } from "../pods/core/env/expand.js";
import { bodyBytesMax, describeConnectError, formatHost, getHTTP, originOf, resolvePort } from "./http-get.js";
import type { ProbeNetwork, ProbeOutcome, ProbeTarget } from "./prober.js";

type Commands = Pick<ContainerRuntime, "execSync">;

/** Of a probe that has no result. Upstream: maxProbeRetries. */
const attemptsMax = 3;

export async function runProbe(...call: Parameters<typeof probeOnce>): Promise<ProbeOutcome> {
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await probeOnce(...call);
    if (outcome.result !== "error" || attempt === attemptsMax) return outcome;
  }
}

async function probeOnce(
  network: ProbeNetwork,
  cri: Commands,
  handler: corev1.ProbeHandler,
  target: ProbeTarget,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  try {
    if (handler.exec !== undefined)
      return await probeExec(cri, target.containerID, probeCommand(handler.exec, target.container), timeoutMs);
    if (handler.httpGet !== undefined) return await probeHTTP(network, handler.httpGet, target, timeoutMs);
    if (handler.tcpSocket !== undefined)
      return await probeTCP(
        network,
        handler.tcpSocket.host ?? "",
        resolvePort(handler.tcpSocket.port, target.container),
        target,
        timeoutMs,
      );
    if (handler.grpc !== undefined)
      return await network.probeGRPC(formatHost(target.podIP), handler.grpc.port, handler.grpc.service ?? "", timeoutMs);
    return { result: "error", output: `missing probe handler for ${target.container.name}` };
  } catch (error) {
    return { result: "error", output: (error as Error).message };
  }
}

/** Of the container's variables only those that its spec spells out are filled in, as upstream. */
function probeCommand({ command = [] }: corev1.ExecAction, { env = [] }: corev1.Container): string[] {
  const values = new Map(env.map(({ name, value = "" }) => [name, value]));
  return command.map((word) => expand(word, (name) => values.get(name)));
}

async function probeExec(cri: Commands, containerID: string, command: readonly string[], timeoutMs: number): Promise<ProbeOutcome> {
  try {
    const response = await cri.execSync(containerID, command, timeoutMs / 1000);
    const output = decodeUTF8(concatBytes([response.stdout, response.stderr]).subarray(0, bodyBytesMax));
    return { result: response.exitCode === 0 ? "success" : "failure", output };
  } catch (error) {
    if (criErrorCode(error) === criDeadlineExceeded)
      return {
        result: "failure",
        output: `command timed out: ${quote(command.join(" "))} timed out after ${formatDelay(timeoutMs)}`,
      };
    return { result: "error", output: describeCRIError(error) };
  }
}

async function probeHTTP(
  network: ProbeNetwork,
  action: corev1.HTTPGetAction,
  target: ProbeTarget,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  // A request that cannot be built has no result, so it restarts no container.
  originOf(action, target);
  try {
    const { code, body, bodyProblem } = await getHTTP(network, action, target, { timeoutMs, sender: "probe" });
    if (bodyProblem !== undefined) return { result: "error", output: bodyProblem, state: "failure" };
    if (code >= 200 && code < 300) return { result: "success", output: body };
    if (code >= 300 && code < 400) return { result: "warning", output: `Probe terminated redirects, Response body: ${body}` };
    return { result: "failure", output: `HTTP probe failed with statuscode: ${code}` };
  } catch (error) {
    return { result: "failure", output: (error as Error).message };
  }
}

async function probeTCP(network: ProbeNetwork, given: string, port: number, target: ProbeTarget, timeoutMs: number): Promise<ProbeOutcome> {
  const host = given === "" ? target.podIP : given;
  const deadline = startDeadline(network.clock, timeoutMs);
  try {
    await network.connect(host, port, deadline.signal);
    return { result: "success", output: "" };
  } catch (error) {
    const output = deadline.signal.aborted
      ? `dial tcp ${formatHost(host)}:${port}: i/o timeout`
      : describeConnectError(error as Error, host, port);
    return { result: "failure", output };
  } finally {
    deadline.cancel();
  }
}
