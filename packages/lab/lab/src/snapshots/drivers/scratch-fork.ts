// A fork for work that must leave the original as it is, such as an exploration.
//
// X1. Nothing that runs in it can write to a file of the original, or to a directory that the original shares with the host.
// X2. It has its own copy of the snapshot, so it can be rewound after the original has lost that.
import { readStateFile } from "@lenj/base/durable";
import { type Lab, labIdentity, labPaths, readLab } from "../../state/drivers/lab-state.js";
import { runsEtcd } from "../../topology/component-settings.js";
import { nodesOf } from "../../topology/nodes.js";
import { findMovedStore } from "../../topology/replaced-wiring.js";
import { copyFolder } from "./copy-folder.js";
import { forkState } from "./fork.js";
import { saveNodeImages } from "./node-images.js";
import { createSnapshot, readFacts, snapshotDirectory } from "./snapshots.js";

/** X1. Why the lab can have no such fork, and what to do. */
export function findForkObstacle({ config, paths }: Lab): string | undefined {
  const otherLab = "Use another lab, such as one from `lenj --name trial up`";
  if (config.containers !== undefined) return `Docker can run only one Compose lab at a time. ${otherLab}, with \`--backend namespaces\``;
  if (runsEtcd(config)) return `its store is etcd, which Lenj cannot copy. ${otherLab}`;
  const moved = findMovedStore(config.components);
  if (moved !== undefined) return `it keeps its objects elsewhere (${moved}). ${otherLab}`;
  const joined = Object.keys(readStateFile<object>(`${paths.state}/machines.json`, "Delete it.") ?? {});
  if (joined.length > 0) return `it has nodes on other hosts (${joined.join(", ")}). ${otherLab}`;
  if (config.backend === "process") return undefined;
  if (!config.isolateNodes)
    return "its nodes share the host's directories, to which the fork's pods could write. Run `lenj down` and `lenj up --isolate-nodes`";
  const mount = config.mounts?.find(({ readOnly }) => !readOnly);
  if (mount === undefined) return undefined;
  const remedy =
    mount.node === undefined
      ? `Run \`lenj down\`, and \`lenj up\` with \`--mount ${mount.hostPath}:${mount.nodePath}:ro\` or \`--mount none\``
      : "Create the cluster with `readOnly: true` for that entry of extraMounts";
  return `the fork's pods could write to the mounted ${mount.hostPath}. ${remedy}`;
}

/** Creates a stopped lab in `state` from the snapshot. X2: its snapshot has the same name, and the fork's own ports and output files. */
export async function createScratchFork(origin: Lab, name: string, state: string): Promise<void> {
  await forkState(origin, name, { id: labIdentity(state), paths: labPaths(state) });
  const { config, paths } = readLab(state);
  // Static pod manifests are in no snapshot.
  for (const { name } of nodesOf(config)) await copyFolder(`${origin.paths.hosts}/${name}/manifests`, `${paths.hosts}/${name}/manifests`);
  await createSnapshot(paths, name, async (draft) => {
    await copyFolder(snapshotDirectory(origin.paths, name), draft);
    await saveNodeImages(paths.hosts, `${draft}/hosts`, name);
    return { ...readFacts(origin.paths, name), config };
  });
}
