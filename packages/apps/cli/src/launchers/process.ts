// Starts and stops a lab of the process backend, which needs only Node.js.

import { spawn } from "node:child_process";
import { closeSync, openSync, rmSync } from "node:fs";
import { programFile } from "@lenj/base/programs";
import { absentKinds, groupByProcess, kindOfComponent, planProcessTopology, realGroupsOf } from "@lenj/lab";
import { handOver } from "@lenj/lab/backends";
import { isUp, type Lab, labMark, nodeArgs, readLabPid, stopInOrder, untilExited, writeLabPid } from "@lenj/lab/drivers";
import { followStart } from "../drivers/follow-start.js";
import { type Launcher, type StartRequest, saveLab, withListeners } from "./launcher.js";

const killMsMax = 5_000;

export const launcher: Launcher = { checkHost: async () => {}, isUp, start, waitUntilReady: followStart, stop };

function checkOptions({ config, flags }: StartRequest): void {
  const isRequested: Record<string, unknown> = {
    "--container-runtime": config.containerRuntime !== "embedded",
    "--node-disk": config.nodeDiskBytes,
    "--node-group with kind=real": realGroupsOf(config.nodeGroups).length,
    "--dns-replicas": config.dnsReplicas,
    "--publish": config.published?.length,
    "--registry-port": flags.registryPort,
    "--registry-login": config.registryLogins?.length,
    "--ip-families ipv4,ipv6": config.hasIPv6,
    "--pod-subnet": config.podSubnet,
    "--service-subnet": config.serviceSubnet,
    "--no-pod-network": config.lacksPodNetwork,
    "--no-service-proxy": config.lacksServiceProxy,
    "--egress": config.hasEgress,
    "--allow-host-port": config.allowedHostPorts?.length,
    "--ingress-port": flags.ingressPort,
    "--ingress-tls-port": flags.ingressTlsPort,
    "--chaos-mesh": config.hasChaosMesh,
    "--isolate-nodes": config.isolateNodes,
    "--volatile-volumes": config.hasVolatileVolumes,
    "--mount": config.mounts?.length,
  };
  for (const [name, { binary }] of Object.entries(config.components ?? {})) {
    // Only a Node.js process can load the agent that puts it on the lab's network.
    isRequested[`--component-binary for ${name}`] = binary;
    isRequested[`settings for ${name}`] = absentKinds.some((kind) => kind === kindOfComponent(name));
  }
  const refused = Object.keys(isRequested).filter((option) => isRequested[option]);
  if (refused.length > 0)
    throw new Error(
      `The process backend does not support ${refused.join(", ")}. It runs only Lenj's control plane and fake nodes. \`lenj doctor\` shows what the other backends need.`,
    );
}

async function start(request: StartRequest): Promise<Lab> {
  const { existing, say } = request;
  checkOptions(request);
  if (existing !== undefined) await stop(existing);
  return await withListeners(request, async (ports, listeners) => {
    const lab = await saveLab(request, ports);
    const { config, paths } = lab;
    say(`starting ${groupByProcess(planProcessTopology(config, paths).processes).length} processes (a few seconds, longer on a busy host)`);
    const log = openSync(`${paths.logs}/supervisor.log`, "a", 0o600);
    const args = [...nodeArgs(["supervisor"], programFile("lab/dist/bin/supervise-processes.js")), labMark(config.id)];
    // Windows cannot delete the working directory of a process.
    const child = spawn(process.execPath, args, { cwd: "/", detached: true, windowsHide: true, stdio: ["ignore", log, log, "ipc"] });
    closeSync(log);
    if (child.pid !== undefined) writeLabPid(lab, child.pid);
    await handOver(child, paths, listeners);
    return lab;
  });
}

async function stop(lab: Lab): Promise<void> {
  const isServing = await isUp(lab);
  if (isServing) await stopInOrder(lab);
  const pid = readLabPid(lab);
  // On Windows, only the lab's socket proves that the PID was not reused.
  if (pid !== undefined && (isServing || process.platform !== "win32")) {
    process.kill(pid, "SIGKILL");
    await untilExited(lab, killMsMax);
  }
  rmSync(lab.paths.sockets, { recursive: true, force: true });
  rmSync(`${lab.paths.state}/world.pid`, { force: true });
}
