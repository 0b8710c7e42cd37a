// The conditions of a Compose lab, observed through its gateway and the `docker` command.
import type { corev1 } from "@lenj/proto/k8s";
import type { Condition, ProcessStatus } from "../../../api/control.js";
import { connectInside } from "../../../api/drivers/tunnels.js";
import { tryRun } from "../../../host/drivers/run.js";
import type { ConditionObserver } from "../../../status/drivers/conditions.js";
import { type Connect, connectDirectly } from "../../../status/drivers/probes.js";
import { lastWords } from "../../../status/log-errors.js";
import type { LabPaths } from "../../../topology/config.js";
import { type Container, componentsOfContainers, nameOf } from "../status.js";
import { FaultFile } from "./fault-file.js";
import { findTunnel } from "./tunnel.js";

export function observeConditions(
  observer: ConditionObserver,
  paths: LabPaths,
  containers: readonly Container[],
  nodes: Promise<readonly corev1.Node[] | undefined>,
): Promise<Condition[]> {
  const tunnel = findTunnel(containers, paths);
  // A Linux host reaches containers without the gateway, too.
  const connect: Connect =
    tunnel === undefined ? connectDirectly : ({ address, port }, signal) => connectInside(tunnel, `${address}:${port}`, signal);
  const components = componentsOfContainers(containers, new FaultFile(paths.state).read().toClear ?? []);
  return observer.observe({ components, nodes, connect, readLog: (name) => readLog(containers, name) });
}

/** Adds the reason to the last exit of a container that Docker is restarting. */
export async function withLastWords(containers: readonly Container[], process: ProcessStatus): Promise<ProcessStatus> {
  const reason = process.state === "backoff" ? lastWords(await readLog(containers, process.name)) : undefined;
  return reason === undefined ? process : { ...process, lastExit: `${process.lastExit}: ${reason}` };
}

async function readLog(containers: readonly Container[], name: string): Promise<string> {
  const [host, part] = name.split("/");
  const container = containers.find((one) => nameOf(one) === host);
  if (container === undefined) return "";
  const { stderr } = await tryRun("docker", ["logs", "--tail=200", `--since=${container.State.StartedAt ?? "1h"}`, container.Id]);
  // A node's components share its container's log.
  const isOwn = (line: string): boolean => part === undefined || line.includes(`"component":"lenj-${part}"`);
  return stderr.split("\n").filter(isOwn).join("\n");
}
