// Where in a container's root something is mounted. Those places have to exist, and most images lack them.
import type { MountStep } from "./launch/mount-steps.js";

export interface MountPoint {
  readonly containerPath: string;
  readonly isDirectory: boolean;
}

/** Those on the root itself, not on another mount. */
export function planMountPoints(steps: readonly MountStep[]): MountPoint[] {
  const points: MountPoint[] = [];
  for (const step of steps) {
    if (step.type !== "filesystem" && step.type !== "bind" && step.type !== "writable") continue;
    const { target } = step;
    if (target === "/" || points.some(({ containerPath }) => isWithin(target, containerPath))) continue;
    points.push({ containerPath: target, isDirectory: step.type !== "bind" || step.isDirectory });
  }
  return points;
}

const isWithin = (path: string, directory: string): boolean =>
  path.startsWith(directory) && (path.length === directory.length || path[directory.length] === "/");
