// The part of a volume that a container mounts. Upstream: kubecontainer.ExpandContainerVolumeMounts, makeMounts.
import type { corev1 } from "@lenj/proto/k8s";
import { expand } from "../../pods/core/env/expand.js";
import { KubeletCoreError } from "../../pods/core/errors.js";

/** A relative path in a container starts at its root, not at its working directory. */
export const absolutePath = (path: string): string => (path.startsWith("/") ? path : `/${path}`);

/** Relative path within the volume; empty: all of it. Throws KubeletCoreError "CONFIG" for one that cannot be used. */
export function mountedSubPath(mount: corev1.VolumeMount, environment: ReadonlyMap<string, string>): string {
  const path = (mount.subPathExpr ?? "") === "" ? (mount.subPath ?? "") : expandSubPath(mount.subPathExpr ?? "", environment);
  if (path.startsWith("/")) throw new KubeletCoreError("CONFIG", `error SubPath \`${path}\` must not be an absolute path`);
  if (path.split("/").includes(".."))
    throw new KubeletCoreError("CONFIG", `unable to provision SubPath \`${path}\`: must not contain '..'`);
  return path;
}

// An empty value would mount the whole volume where a part of it was meant.
function expandSubPath(text: string, environment: ReadonlyMap<string, string>): string {
  const missing = new Set<string>();
  const path = expand(text, (name) => {
    const value = environment.get(name) ?? "";
    if (value === "") missing.add(name);
    return value;
  });
  if (missing.size > 0) throw new KubeletCoreError("CONFIG", `missing value for ${[...missing].sort().join(", ")}`);
  return path;
}
