// Starts and stops a lab of the namespaces backend.

import { ensureBuiltInImages } from "@lenj/images/build";
import { openUserCache } from "@lenj/images/cache";
import { ImageStore } from "@lenj/images/store";
import { groupByProcess, planTopology } from "@lenj/lab";
import {
  checkMounts,
  closeOutside,
  openOutside,
  removeNamespaces,
  startJoinHelper,
  startMachineHelper,
  startNamespaces,
  startOnSharedNetwork,
  unfitFileSystemAt,
  writeResolvConf,
} from "@lenj/lab/backends";
import { isUp, type Lab, refuseContainers, stopInOrder } from "@lenj/lab/drivers";
import { checkHost } from "../drivers/check-host.js";
import { followStart, type Progress } from "../drivers/follow-start.js";
import { hostSocketVariable } from "../drivers/host-commands.js";
import { reportEgress } from "./egress.js";
import { type Launcher, type StartRequest, saveLab, withListeners } from "./launcher.js";

export const launcher: Launcher = { checkHost, isUp, start, complete, waitUntilReady: followStart, stop };

async function start(request: StartRequest): Promise<Lab> {
  const { existing, say } = request;
  if (process.env[hostSocketVariable] !== undefined)
    throw new Error(
      "Cannot start a lab under `lenj run`, because the host would not see its ports. Start it first, or use `kind create cluster`.",
    );
  if (existing !== undefined) {
    refuseContainers(existing, "docker compose up -d");
    await removeNamespaces(existing);
    await closeOutside(existing);
  }
  checkMounts(request.config);
  return await withListeners(request, async (ports, listeners) => {
    const startAt: Parameters<typeof startOnSharedNetwork>[1] = async ({ neighbour, ...place }) => {
      const lab = await saveLab({ ...request, config: { ...request.config, ...place } }, ports);
      const unfit = unfitFileSystemAt(lab.paths.state);
      if (unfit !== undefined)
        say(`the state directory is on ${unfit}, so writable layers are kept in memory (choose another with --state)`);
      const processes = groupByProcess(planTopology(lab.config, lab.paths).processes);
      say(`starting ${processes.length} processes (a few seconds, longer on a busy host)`);
      writeResolvConf(lab);
      await startNamespaces(lab, listeners, neighbour);
      return lab;
    };
    const lab = await startOnSharedNetwork({ state: request.state, kind: request.config.kind }, startAt, say);
    await openOutside(lab);
    startMachineHelper(lab);
    await reportEgress(lab, say);
    if (lab.config.joinAddress !== undefined)
      await startJoinHelper(lab).catch((error: Error) => say(`nodes on remote hosts cannot connect: ${error.message}`));
    return lab;
  });
}

async function complete(lab: Lab, say: Progress): Promise<void> {
  const trees = lab.config.containerRuntime === "embedded" ? `${lab.paths.hosts}/images` : undefined;
  const built = await ensureBuiltInImages(new ImageStore(`${lab.paths.state}/registry`), openUserCache(), trees);
  if (built.length > 0) say(`built images from this host's binaries: ${built.join(", ")}`);
}

async function stop(lab: Lab): Promise<void> {
  refuseContainers(lab, "docker compose down");
  if (await isUp(lab)) await stopInOrder(lab);
  await removeNamespaces(lab);
  await closeOutside(lab);
}
