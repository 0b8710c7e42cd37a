// Gives a tree store one layer from hard links to a tree that was unpacked before, so that no node downloads or unpacks it.
//
// T1. A kept tree is named by a hash of its layer, its user and its files' attributes. Links are used only if they give that hash.
// T2. Containers change no kept file, because an overlay copies it first.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream, existsSync, lstatSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { releaseTrees } from "./image-holds.js";
import { layerKeysOf } from "./image-unpacker.js";
import { LayerTree } from "./layer-apply.js";
import { applyLayer } from "./layer-stream.js";
import { TreeStore } from "./tree-store.js";

export interface LinkedLayer {
  /** An uncompressed lowest layer with only files, directories and symbolic links of root. */
  readonly file: string;
  readonly digest: string;
  /** The directory of a tree store whose nodes have this process's user as root. */
  readonly store: string;
  /** A directory on the same file system, which keeps the last tree. */
  readonly kept: string;
}

const holder = "linked layer";

export async function linkLayer({ file, digest, store, kept }: LinkedLayer): Promise<void> {
  const [key = ""] = layerKeysOf([{ diffID: digest }]);
  const fill = async (draft: string): Promise<void> => {
    for (const name of existsSync(kept) ? readdirSync(kept) : []) {
      if ((await link(join(kept, name), draft)) && nameOf(key, draft) === name) return;
      rmSync(draft, { recursive: true, force: true });
    }
    await unpack(file, digest, draft);
    rmSync(kept, { recursive: true, force: true });
    mkdirSync(kept, { recursive: true });
    await link(draft, join(kept, nameOf(key, draft)));
  };
  try {
    await new TreeStore(store, holder).provide(key, { signal: new AbortController().signal }, fill);
  } finally {
    releaseTrees(store, holder);
  }
}

/** False if it fails, as it may while another process replaces the kept tree. */
const link = (from: string, to: string): Promise<boolean> =>
  promisify(execFile)("cp", ["--archive", "--link", "--no-target-directory", "--", from, to]).then(
    () => true,
    () => false,
  );

async function unpack(file: string, digest: string, directory: string): Promise<void> {
  async function* verified(): AsyncGenerator<Buffer> {
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(file, { highWaterMark: 1024 * 1024 })) {
      hash.update(chunk);
      yield chunk;
    }
    if (`sha256:${hash.digest("hex")}` !== digest) throw new Error(`${file} is damaged`);
  }
  const runFixups = (): Promise<void> => Promise.reject(new Error(`${file} has special files`));
  await applyLayer(new LayerTree(directory, { setsOwner: false, runFixups, lowers: [] }), verified(), { digest, diffID: digest });
}

/** T1. */
function nameOf(key: string, directory: string): string {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true }).map(({ parentPath, name }) => {
    const path = join(parentPath, name);
    const info = lstatSync(path);
    return JSON.stringify([path.slice(directory.length), info.mode, info.uid, info.gid, info.isFile() && [info.size, info.mtimeMs]]);
  });
  const text = JSON.stringify([key, process.geteuid?.(), process.getegid?.(), entries.sort()]);
  return createHash("sha256").update(text).digest("hex");
}
