import { rmSync, statfsSync, writeFileSync } from "node:fs";
import type { LabPaths } from "../../topology/config.js";

const lowBytes = 64 * 2 ** 20;
const probeBytes = 2 ** 20;

/** Whether the lab cannot write to its state directory. Only a write can tell, since root may use blocks that are reserved. */
export function isDiskFull({ hosts }: LabPaths): boolean {
  const probe = `${hosts}/.space-probe`;
  try {
    const { bavail, bsize, files, ffree } = statfsSync(hosts);
    if (bavail * bsize > lowBytes && (files === 0 || ffree > 0)) return false;
    writeFileSync(probe, Buffer.alloc(probeBytes));
    return false;
  } catch (error) {
    return ["ENOSPC", "EDQUOT"].includes((error as NodeJS.ErrnoException).code ?? "");
  } finally {
    rmSync(probe, { force: true });
  }
}
