// The options of a mount: a list with commas, as in `docker run --volume`. Pure.

/** Every mount of a lab is private, SELinux does not confine its nodes, and the others mean nothing to a bind mount on Linux. */
const withoutEffect = ["private", "rprivate", "z", "Z", "nocopy", "consistent", "cached", "delegated"];
const propagating = ["shared", "rshared", "slave", "rslave"];

export interface MountOptions {
  readonly isReadOnly: boolean;
  /** Valid options that Lenj cannot honor, each with the reason. */
  readonly unsupported: readonly string[];
}

/** Throws Error for an option that Docker does not have either. */
export function parseMountOptions(text = ""): MountOptions {
  const options = text === "" ? [] : text.split(",");
  const unknown = options.find((option) => !["ro", "readonly", "rw", ...withoutEffect, ...propagating].includes(option));
  if (unknown !== undefined) throw new Error(`unknown mount option "${unknown}"`);
  const isReadOnly = options.includes("ro") || options.includes("readonly");
  if (isReadOnly && options.includes("rw")) throw new Error("a mount cannot be both ro and rw");
  const unsupported = options.filter((option) => propagating.includes(option));
  return { isReadOnly, unsupported: unsupported.map((option) => `option ${option} (mounts do not propagate between the host and nodes)`) };
}
