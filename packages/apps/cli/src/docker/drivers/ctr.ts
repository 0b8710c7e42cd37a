// The commands of `ctr` with which scripts bring images to a node. All nodes of a cluster share them.
import { posix } from "node:path";
import { isSet, parseCommandLine, valueOf } from "../command-line.js";
import type { KindNode } from "./nodes.js";

const syntax = "namespace,n= quiet,q all-platforms digests snapshotter= local no-unpack";

/** Resolves with false for any other command. `pid` is a process of the node. */
export async function serveCtr(
  { cluster, lab, name: node }: KindNode,
  pid: number,
  args: readonly string[],
  hasInput: boolean,
): Promise<boolean> {
  const line = parseCommandLine(args, syntax);
  const [noun = "", verb = "", ...files] = line.operands;
  if (line.others.length > 0 || valueOf(line, "namespace") !== "k8s.io" || !["images", "image", "i"].includes(noun)) return false;
  if (verb === "import" && files.length === 1) {
    const paths = files.map((file) =>
      file !== "-" ? `/proc/${pid}/root${posix.resolve("/", file)}` : hasInput ? "/dev/stdin" : "/dev/null",
    );
    await (await import("../../actions/kind-load.js")).loadArchives(paths, { name: cluster }, (text) => process.stdout.write(`${text}\n`));
    return true;
  }
  if (!["ls", "list"].includes(verb) || files.length > 0 || !isSet(line, "quiet")) return false;
  const { ImageStore } = await import("@lenj/images/store");
  for (const name of Object.keys(new ImageStore(`${lab.paths.state}/registry`, [node]).names()).sort()) process.stdout.write(`${name}\n`);
  return true;
}
