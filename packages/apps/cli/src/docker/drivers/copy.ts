// `docker cp` between the host and a node. Each side's paths are resolved by a process on that side, so links never lead across.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { posix } from "node:path";
import { type CommandLine, checkFlags, DockerError, daemonError, isSet, refusal } from "../command-line.js";
import { isUp } from "../objects.js";
import { onNode, provideAdminFile } from "./exec.js";
import { type KindNode, observeNode } from "./nodes.js";

export interface Place {
  /** Undefined: the host. */
  readonly node: KindNode | undefined;
  readonly path: string;
}

/** Splits CONTAINER:PATH. */
export const splitPlace = (text: string): [container: string | undefined, path: string] => {
  const [, container, path = text] = /^([^/.:][^:]*):(.*)$/s.exec(text) ?? [];
  return [container, path];
};

const shellAt = ({ node }: Place, script: string, ...args: string[]): [program: string, args: string[]] => {
  const command = ["sh", "-c", script, "sh", ...args];
  const [program = "", ...rest] = node === undefined ? command : onNode(node, command);
  return [program, rest];
};

const pathOf = ({ node, path }: Place): string => posix.resolve(node === undefined ? "." : "/", path);

/** The path, with its links resolved if asked, and what is there. */
function inspect(place: Place, path: string, follows: boolean): { readonly path: string; readonly kind: string } {
  const script = `path=$1; [ -z "$2" ] || path=$(readlink -m -- "$1")
    if [ -L "$path" ]; then echo file; elif [ -d "$path" ]; then echo directory; elif [ -e "$path" ]; then echo file; else echo none; fi
    printf %s "$path"`;
  const { stdout, stderr, status } = spawnSync(...shellAt(place, script, path, follows ? "yes" : ""), { encoding: "utf8" });
  if (status !== 0) throw new DockerError(stderr.trim());
  const [kind = "", ...rest] = stdout.split("\n");
  return { kind, path: rest.join("\n") };
}

const notFound = ({ node }: Place, path: string): DockerError =>
  node === undefined
    ? new DockerError(`lstat ${path}: no such file or directory`)
    : daemonError(`Could not find the file ${path} in container ${node.name}`);

/** 1 means that a file changed while it was read, as logs do. */
const pack = 'tar -C "$1" --warning=none -cf - -- "$2"; [ $? -le 1 ]';
const unpack = 'mkdir -p "$1" && tar -C "$1" --no-overwrite-dir "$2" -xpf -';
/** A running program can be replaced, but not overwritten. */
const unpackAs = `d=$(mktemp -d "\${1%/*}/.cp.XXXXXX") || exit; trap 'rm -rf "$d"' EXIT; tar -C "$d" "$2" -xpf - && mv -fT "$d/$3" "$1"`;

/** Where the source goes, by Docker's rules. `name` is undefined if only the content of a directory is copied. */
function findTarget(to: Place, name: string | undefined, isDirectory: boolean): string {
  const { kind, path } = inspect(to, pathOf(to), true);
  if (kind === "directory") return posix.join(path, name ?? "");
  if (kind === "file" && isDirectory) throw new DockerError("cannot copy directory");
  if (to.path.endsWith("/") && !isDirectory) throw new DockerError(kind === "file" ? "not a directory" : "no such directory");
  if (inspect(to, posix.dirname(path), true).kind !== "directory") throw notFound(to, posix.dirname(path));
  return path;
}

export async function copy(from: Place, to: Place, line: CommandLine): Promise<number> {
  checkFlags(line, "cp");
  const node = (from.node ?? to.node) as KindNode;
  const state = await observeNode(node);
  if (!isUp(state)) throw refusal("`docker cp` for a node that is stopped", `Run \`docker start ${node.name}\` first.`);
  provideAdminFile(node, state.pid);
  const owner = isSet(line, "archive") ? "--same-owner" : "--no-same-owner";
  if (from.node === undefined && from.path === "-") {
    if (inspect(to, pathOf(to), true).kind !== "directory")
      throw new DockerError(`destination "${node.name}:${to.path}" must be a directory`);
    return pipe(shellAt(to, unpack, pathOf(to), owner));
  }
  const source = inspect(from, pathOf(from), isSet(line, "follow-link") || /\/\.?$/.test(from.path));
  if (source.kind === "none") throw notFound(from, pathOf(from));
  const [parent, entry] = [posix.dirname(source.path), posix.basename(source.path) || "."];
  const name = /(^|\/)\.$/.test(from.path) ? undefined : posix.basename(pathOf(from));
  if (to.node === undefined && to.path === "-") return pipe(shellAt(from, pack, ...(name ? [parent, entry] : [source.path, "."])));
  const target = findTarget(to, name, source.kind === "directory");
  return source.kind === "directory"
    ? pipe(shellAt(from, pack, source.path, "."), shellAt(to, unpack, target, owner))
    : pipe(shellAt(from, pack, parent, entry), shellAt(to, unpackAs, target, owner, entry));
}

/** From this process's input through one or two commands to its output. */
async function pipe(first: [string, string[]], second?: [string, string[]]): Promise<number> {
  const reader = second && spawn(...second, { stdio: ["pipe", "inherit", "inherit"] });
  const writer = spawn(...first, { stdio: ["inherit", reader?.stdin ?? "inherit", "inherit"] });
  reader?.stdin.destroy();
  const ends = await Promise.all([writer, ...(reader ? [reader] : [])].map((child) => once(child, "exit")));
  return ends.every(([code]) => code === 0) ? 0 : 1;
}
