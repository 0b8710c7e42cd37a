// `lenj shell`: a shell or a command in all namespaces of a node.

import { insideNode } from "@lenj/lab/backends";
import { readLab, readStatus, refuseContainers, systemPath } from "@lenj/lab/drivers";
import { runInForeground } from "../drivers/foreground.js";

const interactive = ["sh", "-c", "command -v bash > /dev/null && exec bash; exec sh"];

/** Resolves with the command's exit code. */
export async function shell(name: string, command: readonly string[], { state }: { readonly state: string }): Promise<number> {
  const lab = readLab(state);
  refuseContainers(lab, "docker exec -it CONTAINER sh");
  const fail = (reason: string): Error => new Error(`Cannot open a shell on ${JSON.stringify(name)}: ${reason}.`);
  if (lab.config.backend === "process") throw fail("the process backend has only fake nodes. See `lenj doctor`");
  const { nodes } = await readStatus(lab);
  const node = nodes.find((candidate) => candidate.name === name);
  if (node === undefined) throw fail(`the lab's real nodes are ${nodes.map((one) => one.name).join(", ")}`);
  if (node.power === "off") throw fail(`it is powered off. Start it with \`lenj power on ${name}\``);
  const line = insideNode(lab, name, command.length === 0 ? interactive : command);
  if (line === undefined) throw fail("it does not run on this host");
  // The home directory keeps the shell's history out of the host's /root.
  return runInForeground(line, { PATH: systemPath(), HOME: "/run/lenj/home", TERM: process.env["TERM"], LANG: process.env["LANG"] });
}
