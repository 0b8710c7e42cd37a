// A lab keeps a killed container down with a file named CONTAINER.ANYTHING in its pod's hold directory.

import { existsSync, readdirSync, rmSync } from "node:fs";
import { attempt } from "@lenj/base";

/** Below /run, so that no hold survives a restart of the node. */
export const holdDirectoryOf = (uid: string): string => `/run/lenj/holds/${uid}`;

/** Has a file for each container that a hold has killed. The hold itself may be over before the kubelet looks. */
export const killsDirectoryOf = (uid: string): string => `${holdDirectoryOf(uid)}.killed`;

export function takeKilledContainers(uid: string): string[] {
  const directory = killsDirectoryOf(uid);
  const names = existsSync(directory) ? readdirSync(directory) : [];
  for (const name of names) rmSync(`${directory}/${name}`, { force: true });
  return names;
}

export function heldContainers(uid: string): string[] {
  // The last hold has just ended.
  return (
    attempt(() => (existsSync(holdDirectoryOf(uid)) ? readdirSync(holdDirectoryOf(uid)).map((file) => file.replace(/\..*/, "")) : [])) ?? []
  );
}
