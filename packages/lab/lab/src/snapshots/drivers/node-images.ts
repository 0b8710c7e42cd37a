// The images on nodes. With the embedded runtime, a snapshot has a copy of each node's index, and holds the unpacked layers that it names.
//
// A node may run an image that the registry no longer has under that tag, or at all.
import { existsSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { isDamaged, makeDirectory, readStateFile, writeAllDurably, writeDurably } from "@lenj/base/durable";
import type { corev1 } from "@lenj/proto/k8s";
import { holdTrees, imageIndexOf, releaseTrees, treesNamedBy, treesOf } from "@lenj/runtime/image-holds";
import { type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { namesIn, removeOwnTree } from "../../state/drivers/state-directory.js";
import { copyFolder } from "./copy-folder.js";

const holderOf = (snapshot: string): string => `snapshot-${snapshot}`;

/** The nodes' index files, relative to a hosts directory. */
const indexesIn = (hosts: string): string[] =>
  namesIn(hosts)
    .map((node) => imageIndexOf(`${node}/runtime`))
    .filter((index) => existsSync(`${hosts}/${index}`));

/** `target` is the snapshot's hosts directory. The nodes must be stopped. */
export async function saveNodeImages(hosts: string, target: string, snapshot: string): Promise<void> {
  const indexes = indexesIn(hosts);
  for (const index of indexes) makeDirectory(dirname(`${target}/${index}`), 0o711);
  await Promise.all([
    writeAllDurably(indexes.map((index) => ({ path: `${target}/${index}`, content: readFileSync(`${hosts}/${index}`) }))),
    holdNodeImages(hosts, snapshot),
  ]);
}

/** No node removes the layers of its present images until `releaseNodeImages`. */
export const holdNodeImages = (hosts: string, name: string): Promise<void> =>
  holdTrees(`${hosts}/images`, holderOf(name), treesIn(hosts, hosts));

export interface NodeImage {
  readonly node: string;
  readonly id: string;
  readonly names: readonly string[];
}

/** Without those that were removed, and stay only for a container. */
export function readNodeImages(hosts: string): NodeImage[] {
  return namesIn(hosts).flatMap((node) => {
    const index = imageIndexOf(`${hosts}/${node}/runtime`);
    const entries = existsSync(index) ? readStateFile<{ id: string; repoTags: string[]; repoDigests: string[] }[]>(index, "") : [];
    const images = (entries ?? []).map(({ id, repoTags, repoDigests }) => ({ node, id, names: [...repoTags, ...repoDigests] }));
    return images.filter(({ names }) => names.length > 0);
  });
}

/** A tag may have been replaced since a container started. The kubelet reads this file: see its restored-images.ts. */
export function saveRunningImages(pods: readonly corev1.Pod[], target: string): void {
  for (const node of namesIn(target).filter((node) => existsSync(`${target}/${node}/kubelet`))) {
    const entries = pods.filter(({ spec }) => spec?.nodeName === node).flatMap((pod) => imagesOf(pod, `${target}/${node}/kubelet`));
    writeDurably(`${target}/${node}/kubelet/restored-images.json`, JSON.stringify(Object.fromEntries(entries)));
  }
}

function imagesOf({ metadata, spec, status }: corev1.Pod, kubeletRoot: string): [key: string, id: string][] {
  const entry = (name: string, image: string | undefined, id: string | undefined): [string, string][] =>
    id ? [[`${metadata?.uid}/${name}/${image}`, id]] : [];
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(({ name, imageID }) => {
    // See the kubelet's pod-files.ts.
    const volumeIDs = readStateFile<Record<string, string>>(`${kubeletRoot}/pods/${metadata?.uid}/image-volumes-${name}.json`, "") ?? {};
    return [
      ...entry(name, containers.find((container) => container.name === name)?.image, imageID),
      ...(spec?.volumes ?? []).flatMap((volume) => entry(`${name}:${volume.name}`, volume.image?.reference, volumeIDs[volume.name])),
    ];
  });
}

export const releaseNodeImages = (hosts: string, snapshot: string): void => releaseTrees(`${hosts}/images`, holderOf(snapshot));

const treesIn = (hosts: string, source: string): string[] => [
  ...new Set(indexesIn(hosts).flatMap((index) => treesOf(`${hosts}/${index}`, `${source}/images`))),
];

/** Copies the layers that the nodes in `target` need from another lab's hosts directory. */
export async function copyUnpackedImages(hosts: string, target: string): Promise<void> {
  const trees = treesIn(target, hosts);
  if (trees.length === 0) return;
  makeDirectory(`${target}/images/rootfs`, 0o711);
  for (const tree of trees) await copyFolder(`${hosts}/images/${tree}`, `${target}/images/${tree}`);
  // See discardSingleOwnerImages.
  if (existsSync(`${hosts}/images/has-owners`)) writeDurably(`${target}/images/has-owners`, "");
}

/** Whether the nodes in a snapshot's hosts directory had unpacked layers that the lab's nodes in `hosts` no longer have. */
export const hasLostLayers = (saved: string, hosts: string): boolean =>
  indexesIn(saved).some((index) => treesOf(`${saved}/${index}`, `${hosts}/images`).length < treesNamedBy(`${saved}/${index}`).length);

export const findDamagedIndex = (hosts: string): string | undefined =>
  indexesIn(hosts)
    .map((index) => `${hosts}/${index}`)
    .find((file) => isDamaged(file));

/** containerd records a layer before it is on disk. So after a lab ended without `lenj down`, its nodes pull their images again. */
export function discardUnsyncedLayers(lab: Lab): void {
  const { state, hosts } = lab.paths;
  if (lab.config.containerRuntime !== "containerd" || !existsSync(`${state}/world.pid`) || readLabPid(lab) !== undefined) return;
  for (const node of namesIn(hosts)) if (existsSync(`${hosts}/${node}/containerd/root`)) removeOwnTree(`${hosts}/${node}/containerd/root`);
}

/**
 * For a stopped lab. Layers cannot be verified, and an index is written just after them. Returns a line for the user if one was damaged.
 * The layers that snapshots hold stay: they were synced, and may be the only copy of an image.
 */
export function repairNodeImages(hosts: string): string[] {
  const damaged = findDamagedIndex(hosts);
  if (damaged === undefined) return [];
  const roots = indexesIn(hosts).map((index) => dirname(`${hosts}/${index}`));
  const isHeld = (key: string): boolean => namesIn(`${hosts}/images/users/${key}`).some((user) => user.startsWith(holderOf("")));
  const unheld = namesIn(`${hosts}/images/rootfs`).flatMap((key) => (isHeld(key) ? [] : `${hosts}/images/rootfs/${key}`));
  for (const path of [...unheld, `${hosts}/images/blobs`, ...roots]) removeOwnTree(path);
  return [`${damaged} was damaged: the nodes pull their images again`];
}
