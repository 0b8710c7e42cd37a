// Paths inside a directory that is some other system's root: symbolic links there must not lead out.
import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

const linksMax = 40;

/**
 * The node path of `path` as a process with root `root` would find it. Missing parts are taken literally.
 * `followLast: false` leaves a link in the last part alone. With `encoding: "latin1"`, each character of a path is one byte.
 * Throws Error ELOOP for more than 40 links.
 */
export function resolveInRoot(
  root: string,
  path: string,
  options: { followLast: boolean; encoding?: "latin1" } = { followLast: true },
): string {
  const done: string[] = [];
  const pending = path.split("/").reverse();
  for (let links = 0; pending.length > 0; ) {
    const part = pending.pop() as string;
    if (part === "" || part === ".") continue;
    if (part === "..") {
      done.pop();
      continue;
    }
    const isLast = pending.every((rest) => rest === "" || rest === ".");
    const target = isLast && !options.followLast ? undefined : readLink(join(root, ...done, part), options.encoding);
    if (target === undefined) {
      done.push(part);
      continue;
    }
    links += 1;
    if (links > linksMax) throw Object.assign(new Error(`Too many symbolic links in ${path}`), { code: "ELOOP" });
    if (target.startsWith("/")) done.length = 0;
    pending.push(...target.split("/").reverse());
  }
  return join(root, ...done);
}

/** Text of a file inside a root, or empty when there is none. */
export function readTextInRoot(root: string, path: string): string {
  try {
    const file = resolveInRoot(root, path);
    // An image may have a pipe or a device there, which would never end.
    return lstatSync(file, { throwIfNoEntry: false })?.isFile() === true ? readFileSync(file, "utf8") : "";
  } catch {
    return "";
  }
}

function readLink(text: string, encoding: BufferEncoding = "utf8"): string | undefined {
  const path = Buffer.from(text, encoding);
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path, encoding) : undefined;
  } catch {
    return undefined;
  }
}
