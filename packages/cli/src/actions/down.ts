// `lenj down`: ends everything and leaves nothing behind but, unless purged, the state folder for the next `up`.
import { isUp } from "@lenj/lab/api/drivers/connect";
import { requestStop } from "@lenj/lab/api/drivers/stop-lab";
import { leaveWorld } from "@lenj/lab/backends/namespaces/drivers/lab-namespaces";
import { closeOutside } from "@lenj/lab/backends/namespaces/network/drivers/outside";
import { forgetLab } from "@lenj/lab/state/drivers/known-labs";
import { findLab, labPaths, readLabPid, refuseContainers } from "@lenj/lab/state/drivers/lab-state";
import { namesIn, purgeStateDirectory } from "@lenj/lab/state/drivers/state-directory";
import { removeFromKubeconfig } from "./kubeconfig.js";

/** An orderly stop takes at most this long; then the world is ended as a whole. */
const orderlyStopMs = 20_000;
const keptNamesMax = 10;

export async function down(options: { state: string; purge: boolean }): Promise<void> {
  const lab = findLab(options.state);
  if (lab === undefined) {
    const { state } = labPaths(options.state);
    process.stdout.write(`No lab here${options.purge && namesIn(state).length > 0 ? `: nothing in ${state} was removed` : ""}\n`);
    return;
  }
  refuseContainers(lab, "docker compose down");
  if (await isUp(lab)) {
    process.stdout.write("Stopping all processes (some seconds)\n");
    await requestStop(lab);
    const deadlineMs = performance.now() + orderlyStopMs;
    while (readLabPid(lab) !== undefined && performance.now() < deadlineMs) await new Promise((resolve) => setTimeout(resolve, 50));
  }
  await leaveWorld(lab);
  await closeOutside(lab);
  if (!options.purge) return void process.stdout.write("Lab is down\n");
  removeFromKubeconfig(options);
  const kept = purgeStateDirectory(lab.paths.state);
  forgetLab(lab.config.id);
  process.stdout.write("Lab is down, its state is gone\n");
  const listed = kept.length > keptNamesMax ? [...kept.slice(0, keptNamesMax), "..."] : kept;
  if (kept.length > 0) process.stdout.write(`Kept what Lenj did not create in ${lab.paths.state}: ${listed.join(", ")}\n`);
}
