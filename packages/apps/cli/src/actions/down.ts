// `lenj down`: stops the lab and leaves only its state directory, which --purge deletes too.
import { existsSync } from "node:fs";
import { attempt } from "@lenj/base";
import { discardUnsyncedLayers } from "@lenj/lab/backends";
import {
  describeRemains,
  findLabToStop,
  forgetLab,
  ignoreInGit,
  labPaths,
  migrateStateDirectory,
  namesIn,
  protectStateDirectory,
  purgeStateDirectory,
  readLabPid,
  recordStoreFiles,
  removeOwnTree,
  unfinishedFork,
  withLabLock,
} from "@lenj/lab/drivers";
import { launcherOf } from "../launchers/choose.js";
import { backendOf } from "../up-options.js";
import { unmergeLab } from "./kubeconfig.js";

const keptNamesMax = 10;

const printToStdout = (text: string): void => void process.stdout.write(text);

interface DownOptions {
  readonly state: string;
  readonly purge: boolean;
  readonly print?: typeof printToStdout;
}

export const down = (options: DownOptions): Promise<void> => withLabLock(options.state, () => stop(options));

async function stop({ print = printToStdout, ...options }: DownOptions): Promise<void> {
  const lab = findLabToStop(options.state);
  if (lab === undefined) {
    const { state } = labPaths(options.state);
    if (options.purge && namesIn(state).includes(unfinishedFork)) {
      removeOwnTree(`${state}/${unfinishedFork}`);
      ignoreInGit(state, []);
      return print("Removed an interrupted fork\n");
    }
    print(`No lab here${options.purge && namesIn(state).length > 0 ? `: nothing in ${state} was removed${describeRemains(state)}` : ""}\n`);
    return;
  }
  discardUnsyncedLayers(lab);
  const wasUp = readLabPid(lab) !== undefined;
  if (wasUp && backendOf(lab.config) !== "compose") print("Stopping all processes (some seconds)\n");
  await (await launcherOf(backendOf(lab.config))).stop(lab, options.purge);
  // A full disk must not fail the stop.
  if (wasUp && !options.purge)
    await recordStoreFiles(lab).catch((error: Error) =>
      process.stderr.write(`Warning: cannot record the store's files, so \`lenj up\` cannot check them: ${error.message}\n`),
    );
  // Overlay mounts leave scratch directories that the user could neither copy nor delete.
  if (backendOf(lab.config) === "namespaces")
    for (const host of namesIn(lab.paths.hosts))
      if (existsSync(`${lab.paths.hosts}/${host}/system/work`)) removeOwnTree(`${lab.paths.hosts}/${host}/system/work`);
  if (!options.purge) {
    // A full disk must not fail the stop.
    attempt(() => protectStateDirectory(lab.paths.state));
    return print("Lab is down\n");
  }
  unmergeLab(lab);
  migrateStateDirectory(lab.paths);
  const kept = purgeStateDirectory(lab.paths.state);
  forgetLab(lab.config.id);
  print("Lab is down, its state is gone\n");
  const listed = kept.length > keptNamesMax ? [...kept.slice(0, keptNamesMax), "..."] : kept;
  if (kept.length > 0) print(`Kept what Lenj did not create in ${lab.paths.state}: ${listed.join(", ")}\n`);
}
