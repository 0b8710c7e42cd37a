// Copies log files while they are being written, rotated and deleted.
import { copyFileSync, lstatSync, mkdirSync, readdirSync, readlinkSync, realpathSync, rmSync } from "node:fs";
import { posix } from "node:path";
import { attempt, hasCode } from "@lenj/base";

/** Where a node sees the source. */
interface NodeView {
  readonly path: string;
  onHost(path: string): string | undefined;
}

/** As in kind, a link becomes a copy of its file. Links that lead out of the node's logs are left out, and so are special files. */
export function copyLogs(from: string, to: string, view?: NodeView): void {
  const visit = (source: string, target: string, path: string): void => {
    const stats = lstatSync(source, { throwIfNoEntry: false });
    if (stats?.isDirectory()) {
      // The destination may be inside a mounted directory.
      if (source === attempt(() => realpathSync(to))) return;
      mkdirSync(target, { recursive: true });
      for (const name of unlessGone(() => readdirSync(source)) ?? []) visit(`${source}/${name}`, `${target}/${name}`, `${path}/${name}`);
      return;
    }
    const link = stats?.isSymbolicLink() ? unlessGone(() => readlinkSync(source)) : undefined;
    const file = link === undefined ? source : view?.onHost(posix.resolve(path, "..", link));
    if (file === undefined || !lstatSync(file, { throwIfNoEntry: false })?.isFile()) return;
    rmSync(target, { force: true });
    // biome-ignore lint/plugin: an export, which is not state
    unlessGone(() => copyFileSync(file, target));
  };
  const root = attempt(() => realpathSync(from));
  if (root !== undefined) visit(root, to, view?.path ?? "/");
}

const unlessGone = <T>(read: () => T): T | undefined => attempt(read, hasCode("ENOENT"));
