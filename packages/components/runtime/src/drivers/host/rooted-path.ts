// Paths inside a directory that is some other system's root: symbolic links there must not lead out.

import { lstatSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "@lenj/base";

const linksMax = 40;

/**
 * The clean, absolute path that `path` leads to for a process in that root. Missing parts are taken literally.
 * `readLink` returns the target of a symbolic link, and undefined for anything else. Throws Error ELOOP for more than 40 links.
 */
export function resolveLinks(path: string, readLink: (path: string) => string | undefined): string {
  const done: string[] = [];
  const pending = path.split("/").reverse();
  for (let links = 0; pending.length > 0;) {
    const part = pending.pop() as string;
    if (part === "" || part === ".") continue;
    if (part === "..") {
      done.pop();
      continue;
    }
    const target = readLink(`/${[...done, part].join("/")}`);
    if (target === undefined) {
      done.push(part);
      continue;
    }
    links += 1;
    if (links > linksMax) throw Object.assign(new Error(`Too many symbolic links in ${path}`), { code: "ELOOP" });
    if (target.startsWith("/")) done.length = 0;
    pending.push(...target.split("/").reverse());
  }
  return `/${done.join("/")}`;
}

/** The node path of `path` as a process with root `root` would find it. */
export function resolveInRoot(root: string, path: string): string {
  return join(root, resolveLinks(path, (part) => readHostLink(join(root, part))).slice(1));
}

function readHostLink(path: string): string | undefined {
  return attempt(() => (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path) : undefined));
}
