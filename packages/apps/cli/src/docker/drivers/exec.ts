// `docker exec` and `docker logs` for a node.
import { execFileSync, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { isatty } from "node:tty";
import { lenjPath } from "@lenj/base/installation";
import { insideNode, logFileOf } from "@lenj/lab/backends";
import { systemPath } from "@lenj/lab/drivers";
import { runInForeground } from "../../drivers/foreground.js";
import { formatClusterKubeconfig } from "../../kind/drivers/kubeconfig.js";
import { type CommandLine, checkFlags, DockerError, daemonError, isSet, valueOf } from "../command-line.js";
import { serveCtr } from "./ctr.js";
import { type KindNode, observeNode } from "./nodes.js";

const adminFile = "/etc/kubernetes/admin.conf";
/** Stand-ins for the commands that expect systemd, containerd or the host's root user. Nodes see Lenj's files at the host's path. */
const nodeCommands = lenjPath("packages/apps/cli/src/docker/node-commands");

/** Arguments: the directory, the user, the group, and the command. Docker's runtime reports its failures on standard output. */
const startScript = `
fail() { printf 'OCI runtime exec failed: exec failed: unable to start container process: %s: unknown\\r\\n' "$2"; exit "$1"; }
cd "$1" 2>/dev/null || fail 127 "chdir to cwd (\\"$1\\") set in config.json failed: no such file or directory"
command -v -- "$4" >/dev/null || fail 127 "exec: \\"$4\\": executable file not found in \\$PATH"
case "$2:$3" in 0: | root:) shift 3; exec "$@" ;; esac
user=$2 group=\${3:-$(id -g -- "$2" 2>/dev/null || echo 0)}
shift 3
exec setpriv --reuid="$user" --regid="$group" --clear-groups -- "$@"`;

/** Throws DockerError unless the node is up. */
export function onNode({ lab, name, id }: KindNode, command: readonly string[]): string[] {
  const line = insideNode(lab, name, ["env", "-i", `PATH=${systemPath()}`, ...command]);
  if (line === undefined) throw daemonError(`container ${id} is not running`);
  return line;
}

/** Leaves kubeadm's file for the administrator on a control plane node, unless it has one. */
export function provideAdminFile(node: KindNode, pid: number): void {
  if (!node.isControlPlane || existsSync(`/proc/${pid}/root${adminFile}`)) return;
  const [program = "", ...args] = onNode(node, ["sh", "-c", 'umask 077; cat > "$1.$$" && mv "$1.$$" "$1"', "sh", adminFile]);
  execFileSync(program, args, { input: formatClusterKubeconfig(node.cluster, node.lab, true) });
}

export async function exec(node: KindNode, line: CommandLine): Promise<number> {
  checkFlags(line, "exec", ["env-file"]);
  const command = line.operands.slice(1);
  if (command.length === 0) throw new DockerError("docker: 'docker exec' requires at least 2 arguments");
  const { status, pid } = await observeNode(node);
  if (status === "paused") throw daemonError(`Container ${node.name} is paused, unpause the container before exec`);
  const [isInteractive, hasTerminal, isDetached] = [isSet(line, "interactive"), isSet(line, "tty"), isSet(line, "detach")];
  const [user = "", group = ""] = (valueOf(line, "user") || "0").split(":");
  const environment = [
    ...[`PATH=${nodeCommands}:${systemPath()}`, "HOME=/root", `HOSTNAME=${node.name}`, `KUBECONFIG=${adminFile}`],
    ...(hasTerminal ? ["TERM=xterm"] : []),
    ...(line.flags["env"] ?? []).flatMap((one) => (one.includes("=") ? one : one in process.env ? `${one}=${process.env[one]}` : [])),
  ];
  const directory = valueOf(line, "workdir") || "/";
  const whole = onNode(node, [...environment, "/bin/sh", "-c", startScript, "sh", directory, user, group, ...command]);
  if (isInteractive && hasTerminal && !isDetached && !isatty(0)) throw new DockerError("the input device is not a TTY");
  if (command[0] === "ctr" && (await serveCtr(node, pid, command.slice(1), isInteractive))) return 0;
  provideAdminFile(node, pid);
  if (!isDetached) return runInForeground(whole, process.env, isInteractive ? "inherit" : "ignore");
  spawn(whole[0] ?? "", whole.slice(1), { detached: true, stdio: "ignore" }).unref();
  return 0;
}

/** What kind's nodes have in their journal. */
export function logs({ lab, name }: KindNode, line: CommandLine): Promise<number> {
  checkFlags(line, "logs", ["since", "until", "timestamps"]);
  const count = /^\d+$/.exec(valueOf(line, "tail") ?? "")?.[0] ?? "+1";
  const files = ["runtime", "kubelet"].map((component) => logFileOf(lab.paths, `${name}/${component}`));
  const script = `count=$1; shift; cat "$@" 2>/dev/null | tail -n "$count"; ${isSet(line, "follow") ? 'exec tail -q -n 0 -F "$@"' : ""}`;
  return runInForeground(["sh", "-c", script, "sh", count, ...files]);
}
