// `lenj snapshot`, `lenj rewind` and `lenj fork`: going back in time, and going on from there twice.
import { SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { readStatus } from "@lenj/lab/api/drivers/connect";
import { descendantsOf } from "@lenj/lab/host/drivers/process-tree";
import { run } from "@lenj/lab/host/drivers/run";
import { forkState, listSnapshots, readFacts, removeSnapshot, rewindState, saveSnapshot } from "@lenj/lab/snapshots/drivers/snapshots";
import { labIdentity, labPaths, readLabPid, readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import { formatTable } from "../table.js";
import { down } from "./down.js";
import { storeCommand } from "./store.js";
import { up } from "./up.js";

interface StateOption {
  readonly state: string;
}

const say = (text: string): void => void process.stdout.write(`${text}\n`);

export async function save(name: string, { state }: StateOption): Promise<void> {
  const lab = readOwnLab(state);
  const { processes } = await readStatus(lab);
  const client = await createApiClient(await loadKubeconfig(`${lab.paths.state}/kubeconfig`), { clock: new SystemClock() });
  const saveStore = async (file: string): Promise<void> => {
    say("Saving the store and the volumes; pods are paused meanwhile (some seconds)");
    const [program = "", ...args] = await storeCommand(["snapshot", "save", file], state);
    await run(program, args);
  };
  // The controller-manager creates and deletes volumes.
  const controllers = processes.filter(({ kind }) => kind === "controller-manager").map(({ pid }) => pid);
  const world = readLabPid(lab);
  const listWriters = (): number[] =>
    (world === undefined ? [] : descendantsOf(world))
      .filter(({ pid, nestedPids }) => nestedPids.length > 1 || controllers.includes(pid))
      .map(({ pid }) => pid);
  try {
    await saveSnapshot(name, { lab, client, saveStore, listWriters });
  } finally {
    await client.close();
  }
  say(`Saved. Go back to it with \`lenj rewind ${name}\`, or make another lab of it with \`lenj fork ${name} --state FOLDER\``);
}

export function list({ state }: StateOption): void {
  const snapshots = listSnapshots(readOwnLab(state).paths);
  process.stdout.write(
    snapshots.length === 0
      ? "No snapshots: make one with `lenj snapshot save NAME`\n"
      : formatTable(
          ["SNAPSHOT", "SAVED"],
          snapshots.map(({ name, savedAt }) => [name, savedAt]),
        ),
  );
}

export function remove(name: string, { state }: StateOption): void {
  removeSnapshot(readOwnLab(state).paths, name);
}

/** The lab is down in between: what ran in its pods starts anew. */
export async function rewind(name: string, { state }: StateOption): Promise<void> {
  const lab = readOwnLab(state);
  readFacts(lab.paths, name); // An unknown name leaves the lab running.
  await down({ state, purge: false });
  say(`Going back to ${name}`);
  await rewindState(lab, name);
  await up({ state });
}

export async function fork(name: string, { state, target }: StateOption & { readonly target: string }): Promise<void> {
  const origin = readOwnLab(state);
  say(`Making a lab of ${name} in ${target}`);
  await forkState(origin, name, { id: labIdentity(target), paths: labPaths(target) });
  await up({ state: target });
}
