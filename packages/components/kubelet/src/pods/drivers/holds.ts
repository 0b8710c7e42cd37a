// A lab keeps a killed container down with a file named CONTAINER.ANYTHING in its pod's hold directory.

import { existsSync, readdirSync } from "node:fs";
import { attempt } from "@lenj/base";

/** Below /run, so that no hold survives a restart of the node. */
export const holdDirectoryOf = (uid: string): string => `/run/lenj/holds/${uid}`;

export function heldContainers(uid: string): string[] {
  // The last hold has just ended.
  return (
    attempt(() => (existsSync(holdDirectoryOf(uid)) ? readdirSync(holdDirectoryOf(uid)).map((file) => file.replace(/\..*/, "")) : [])) ?? []
  );
}
