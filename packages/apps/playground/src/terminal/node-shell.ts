// Runs commands on a node, for `lenj shell`, ssh and the terminal, which is on node-1.
import { unknownName } from "@lenj/lab";
import type { Command, Process } from "@lenj/shell/process";
import { terminalCommands } from "@lenj/shell/terminal-commands";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { bashHabits } from "./bash-habits.js";
import { crictl } from "./crictl.js";
import { journalctl, systemctl } from "./systemd.js";

/** The arguments are the node and the command. */
export async function runOnNode(lab: VirtualLab, caller: Process): Promise<number> {
  const [nodeName = "-", ...rest] = caller.args;
  if (nodeName.startsWith("-")) throw new Error("Usage: lenj shell <node> [command...]");
  const node = lab.nodes.get(nodeName);
  if (node === undefined) throw unknownName("node", nodeName, [...lab.nodes.keys()]);
  const [name = "sh", ...args] = rest[0] === "--" ? rest.slice(1) : rest;
  const tools = { systemctl: systemctl(lab, nodeName), journalctl: journalctl(lab, nodeName), crictl: crictl(node) };
  if (name in tools) await checkPower(lab, nodeName);
  const own = { ...node.commands, ...tools };
  const commands: Record<string, Command> = { ...terminalCommands, ...own, sudo };
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) throw new Error(`${name} needs a lab. The playground's nodes have ${Object.keys(own).join(", ")}.`);
  return await command({ ...caller, args, commands, env: { ...caller.env, HOSTNAME: nodeName } });
}

/** There is only one user, so `sudo -i` and `sudo su` stay in the same shell. */
export const sudo: Command = (caller) => (/^(-i|-s|su( -)?)$/.test(caller.args.join(" ")) ? 0 : (bashHabits["sudo"] as Command)(caller));

async function checkPower({ user }: VirtualLab, node: string): Promise<void> {
  if ((await user.lab.status()).nodes.some(({ name, power }) => name === node && power === "off"))
    throw new Error(`${node} is powered off. Use \`lenj power on ${node}\`.`);
}

export const createSSH =
  (lab: VirtualLab): Command =>
  async (caller) => {
    const words = [...caller.args];
    // Options of the connection have no effect.
    while (words[0]?.startsWith("-")) words.splice(0, /^-[oilp]$/.test(words[0]) ? 2 : 1);
    const node = words.shift()?.replace(/.*@/, "");
    if (node === undefined) throw new Error("Usage: ssh <node> [command...]");
    if (words[0] === "--") words.shift();
    await checkPower(lab, node);
    return await runOnNode(lab, { ...caller, args: [node, "sh", ...(words.length > 0 ? ["-c", words.join(" ")] : [])] });
  };
