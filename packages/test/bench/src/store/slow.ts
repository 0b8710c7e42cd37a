// `npm run bench -- slow`: the store's table again, as on a cloud's disks and between its zones. Takes the flags of `store`.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { bundledProgram } from "@lenj/base/programs";
import { buildGenerator } from "../programs.js";

const fsyncDelayMs = 5;
const roundTripMs = 2;
/** Each request takes ten times as long here. */
const sizes = ["--only=go-client,watch,kill,deletion", "--rounds=1", "--kills=3"];

/** Packets that were held up come to the loopback device as if from elsewhere. The delay says by a line that it is in place. */
const script = `set -e
ip link set lo up
for setting in route_localnet accept_local; do echo 1 > /proc/sys/net/ipv4/conf/lo/$setting; done
node=$1 deploy=$2; shift 2
{ "$node" "$deploy" delay lo ${roundTripMs * 500} & } | read -r _
exec "$node" "$@"`;

export async function benchSlow(argv: readonly string[]): Promise<void> {
  const [deploy, main] = [bundledProgram("lab/dist/deploy.js"), fileURLToPath(new URL("../main.js", import.meta.url))];
  const isGiven = (size: string): boolean => argv.some((flag) => flag.split("=")[0] === size.split("=")[0]);
  const store = [main, "store", `--fsync-delay=${fsyncDelayMs}ms`, ...sizes.filter((size) => !isGiven(size)), ...argv];
  console.log(`Every fsync takes ${fsyncDelayMs} ms longer, and every round trip ${roundTripMs} ms: between members, and to clients.`);
  // Fills Go's caches, because the namespace cannot download modules.
  await buildGenerator("etcd-client", "/dev/null");
  // A network of its own, and processes that end with the first.
  const own = [...(process.getuid?.() === 0 ? [] : ["--map-root-user"]), "--net", "--pid", "--kill-child", "--mount-proc"];
  const child = spawn("unshare", [...own, "sh", "-c", script, "sh", process.execPath, deploy, ...store], { stdio: "inherit" });
  const [code] = (await once(child, "exit")) as [number | null];
  if (code !== 0) throw new Error(`its process exited with ${code}`);
}
