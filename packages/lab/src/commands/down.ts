// `lenj down`: ends everything and leaves nothing behind but, unless purged, the state folder for the next `up`.
import { ControlClient } from "../drivers/control-client.js";
import { refuseContainers } from "../drivers/control-of.js";
import { forgetLab } from "../drivers/known-labs.js";
import { findLab, labPaths, readWorldPid } from "../drivers/lab-state.js";
import { closeOutside } from "../drivers/outside.js";
import { namesIn, purgeStateDirectory } from "../drivers/state-directory.js";
import { leaveWorld } from "../drivers/world.js";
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
  const control = new ControlClient(lab);
  if (await control.isUp()) {
    process.stdout.write("Stopping all processes (some seconds)\n");
    await control.post("/stop");
    const deadlineMs = performance.now() + orderlyStopMs;
    while (readWorldPid(lab) !== undefined && performance.now() < deadlineMs) await new Promise((resolve) => setTimeout(resolve, 50));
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
