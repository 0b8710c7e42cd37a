// Snapshots of a Compose lab. The host cannot read Docker's volumes, so containers write them out as tar archives.
//
// S1. The store and the volumes are saved as of one instant: the nodes and the controller-manager are paused meanwhile.
// S2. A rewind runs in one container (deploy/rewind.sh), which finishes even if the command is killed.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { copyImages } from "@lenj/images/copy";
import type { LabOperations } from "../../../api/lab-client.js";
import {
  checkSnapshot,
  createSnapshot,
  type SavedFacts,
  snapshotDirectory,
  snapshotOperationsOf,
} from "../../../snapshots/drivers/snapshots.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { recordRevision, unseenRevision } from "../../../state/drivers/store-revision.js";
import { ordinals, storeAddress, storePorts } from "../../../topology/addresses.js";
import type { BackendStatus } from "../../backend.js";
import { addressOf, type Container, isNode, lasting, nameOf, serviceOf } from "../status.js";
import { clusterToken, mountPoints } from "../topology.js";
import { ContainerEngine } from "./engine.js";
import { FaultFile } from "./fault-file.js";

const dataPaths: readonly string[] = [mountPoints.store, mountPoints.node, mountPoints.claims];

/** The volumes with the cluster's data: "claims", and one for each store member and node. */
const volumesOf = (containers: readonly Container[]): Map<string, string> =>
  new Map(
    containers.flatMap((container) =>
      container.Mounts.filter(({ Destination }) => dataPaths.includes(Destination)).map(
        ({ Name, Source = "", Destination }) =>
          [Destination === mountPoints.claims ? "claims" : nameOf(container), Name ?? Source] as const,
      ),
    ),
  );

export function snapshotOperations(engine: ContainerEngine, status: () => Promise<BackendStatus>): Partial<LabOperations> {
  const { paths } = engine.lab;
  let isSaving = false;
  return snapshotOperationsOf(paths, async (name) => {
    if (isSaving) throw new Error("Another snapshot of this lab is being saved. Try again when it is done.");
    isSaving = true;
    try {
      await createSnapshot(paths, name, async (draft) => writeSnapshot(engine, await status(), draft));
    } finally {
      isSaving = false;
    }
  });
}

async function writeSnapshot(engine: ContainerEngine, { processes }: BackendStatus, draft: string): Promise<SavedFacts> {
  const containers = lasting(await engine.containers());
  const leader = containers.find((container) => processes.some(({ name, role }) => name === nameOf(container) && role === "leader"));
  if (leader === undefined) throw new Error("The store has no leader. See `lenj status`.");
  const writers = containers.filter((container) => isNode(container) || serviceOf(container) === "controller-manager");
  const running = writers.filter(({ State }) => State.Status === "running").map(({ Id }) => Id);
  const pki = `${mountPoints.credentials}/pki/etcd`;
  const access = `--endpoints=https://${addressOf(leader)}:${storePorts.client} --cacert=${pki}/ca.crt --cert=${pki}/client.crt --key=${pki}/client.key`;
  const saveStore = `node dist/programs/store.js snapshot save /tmp/store.db ${access} >&2 && cat /tmp/store.db && rm /tmp/store.db`;
  try {
    if (running.length > 0) await engine.docker("pause", ...running);
    await saveOutput(`${draft}/store.db`, ["exec", leader.Id, "sh", "-c", saveStore]);
    for (const [name, volume] of volumesOf(writers))
      await saveOutput(`${draft}/${name}.tar`, [
        ...[
          "run",
          "--rm",
          "--pull=never",
          "--network=none",
          "--log-driver=none",
          `--volume=${volume}:/volume:ro`,
          "--entrypoint=tar",
          leader.Config.Image,
        ],
        ...["--create", "--numeric-owner", "--sparse", "--xattrs", "--directory=/volume", name === "claims" ? "." : "kubelet"],
      ]);
  } finally {
    if (running.length > 0) await engine.docker("unpause", ...running);
  }
  return { config: engine.lab.config, savedAt: new Date().toISOString(), boundVolumes: [] };
}

/** The file is written here and not in the container, so that it belongs to the user. */
async function saveOutput(file: string, args: readonly string[]): Promise<void> {
  const child = spawn("docker", args, { stdio: ["ignore", "pipe", "pipe"], windowsHide: true });
  const [errors] = await Promise.all([text(child.stderr), once(child, "close"), pipeline(child.stdout, createWriteStream(file))]);
  if (child.exitCode !== 0) throw new Error(`Cannot write ${file}: ${errors.trim()}`);
}

/** Stops the lab's containers, replaces their data, and starts them again. */
export async function rewindContainers(lab: Lab, name: string): Promise<void> {
  const { config, paths } = lab;
  await checkSnapshot(paths, name);
  const engine = new ContainerEngine(lab);
  const containers = lasting(await engine.containers()).filter((container) => serviceOf(container) !== "registry");
  const image = containers[0]?.Config.Image;
  if (image === undefined) throw new Error("Cannot rewind a Compose lab that is down. Start it first.");
  const ids = containers.map(({ Id }) => Id);
  const revision = unseenRevision(paths);
  recordRevision(paths, revision);
  await engine.docker("stop", "-t", "0", ...ids);
  new FaultFile(paths.state).update({ cuts: [], links: [] });
  const members = ordinals(config.storeReplicas).map((n) => `store-${n}=https://${storeAddress(n)}:${storePorts.peer}`);
  try {
    await engine.docker(
      ...["run", "--rm", "--pull=never", "--sig-proxy=false", "--network=none", `--volume=${snapshotDirectory(paths, name)}:/snapshot:ro`],
      ...[...volumesOf(containers)].map(([target, volume]) => `--volume=${volume}:/volumes/${target}`),
      ...["--entrypoint=deploy/rewind.sh", image, String(revision), members.join(), clusterToken],
    );
    // The nodes have lost their images, and pull those of the snapshot.
    await copyImages(`${snapshotDirectory(paths, name)}/registry`, `${paths.state}/registry`);
  } finally {
    await engine.docker("start", ...ids);
  }
}
