// Gives the operator the files of a pod, in a mount namespace of its own. controller-runtime refuses to elect a leader without the
// service account's namespace file. There is no token file, so clients still use KUBECONFIG. ~/.kube is empty there.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { kubeDirectories } from "./hidden-kubeconfig.js";

export interface PodFiles {
  readonly namespace: string;
  readonly nameserver?: string | undefined;
  /** It also appears in /tmp under the same name, for operators that ignore TMPDIR. */
  readonly webhookDirectory?: string | undefined;
}

/** Without -n, mount would write to the host's /run. */
const script = `set -e
if [ -e "$0/resolv.conf" ]; then mount -n --bind "$0/resolv.conf" /etc/resolv.conf; fi
while [ "$1" != -- ]; do mount -n -t tmpfs lenj "$1"; shift; done
shift
for path in /var/run /tmp; do
  if [ -e "$0$path" ]; then mount -n --rbind $path "$0$path/.host"; mount -n --rbind "$0$path" $path; fi
done
exec "$@"`;

let isSupported: boolean | undefined;

/** Returns what goes before the operator's command. It is empty on a host that allows no mount namespace. */
export function preparePodFiles(parent: string, { namespace, nameserver, webhookDirectory }: PodFiles): string[] {
  if (process.platform !== "linux" || isSupported === false || !existsSync("/var/run")) return [];
  const root = join(parent, "pod");
  const account = join(shadow(root, "/var/run/secrets"), "kubernetes.io/serviceaccount");
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "namespace"), namespace);
  if (webhookDirectory !== undefined) symlinkSync(webhookDirectory, shadow(root, `/tmp/${basename(webhookDirectory)}`));
  const search = `${namespace}.svc.cluster.local svc.cluster.local cluster.local`;
  if (nameserver !== undefined) writeFileSync(join(root, "resolv.conf"), `nameserver ${nameserver}\nsearch ${search}\noptions ndots:5\n`);
  const args = [...(process.getuid?.() === 0 ? [] : ["--map-root-user"]), "--mount", "--propagation=private", "sh", "-c", script, root];
  args.push(...kubeDirectories(), "--");
  isSupported ??= spawnSync("unshare", [...args, "true"]).status === 0;
  return isSupported ? ["unshare", ...args] : [];
}

/** Returns where to create what the operator will see at `path`. Its siblings are links to those of the host. */
function shadow(root: string, path: string): string {
  const directory = join(root, dirname(path));
  mkdirSync(join(directory, ".host"), { recursive: true });
  for (const name of readdirSync(dirname(path)))
    if (name !== basename(path) && name !== ".host") symlinkSync(join(".host", name), join(directory, name));
  return join(root, path);
}
