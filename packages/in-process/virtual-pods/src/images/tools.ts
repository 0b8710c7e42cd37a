// The commands of every image that has a shell.
import { utf8Length } from "@lenj/base/bytes";
import type { DNSRecord } from "@lenj/dns/core";
import { standardCommands } from "@lenj/shell/commands";
import { resolvePath } from "@lenj/shell/files";
import type { Command } from "@lenj/shell/process";
import { utility } from "@lenj/shell/utilities/utility";
import { readResolverConfig, search } from "../network/dns.js";
import { startCPUMs, wget } from "./http-clients.js";
import type { System } from "./image.js";

export function tools(system: System): Record<string, Command> {
  const { uid, gid } = system.user;
  const named = (id: number): string => (id === 0 ? "0(root)" : `${id}`);
  return {
    ...standardCommands,
    wget: wget(system),
    nslookup: nslookup(system),
    hostname: utility("i", ({ options, files, stdout }) =>
      stdout(options.has("i") ? `${system.namespace.address}\n` : files.read("/etc/hostname")),
    ),
    id: utility("ug", ({ options, stdout }) =>
      stdout(options.size > 0 ? `${options.has("u") ? uid : gid}\n` : `uid=${named(uid)} gid=${named(gid)} groups=${named(gid)}\n`),
    ),
    stat: utility("Lc:", ({ options, operands, files, cwd, stdout }) => {
      if (options.get("c")?.[0] !== "%s") throw new Error("only -c %s is supported");
      for (const path of operands) stdout(`${utf8Length(files.read(resolvePath(cwd, path)))}\n`);
    }),
    kill: ({ args }) => {
      if (args.at(-1) !== "1") throw new Error(`(${args.at(-1) ?? ""}): No such process`);
      // From inside its container, the first process gets only the signals that it handles.
      if (/^(-(s )?(15|(SIG)?TERM) )?1$/.test(args.join(" "))) system.terminate();
      return 0;
    },
  };
}

/** As in packages/lab/images/assets/web. */
const nslookup =
  (system: System): Command =>
  async ({ args, files, stdout, signal }) => {
    await system.useCPU(startCPUMs);
    const config = readResolverConfig(files);
    const [name, server = config.servers[0] ?? ""] = args.filter((word) => !word.startsWith("-"));
    const type = (args.find((word) => word.startsWith("-")) ?? "A").replace(/^-(type|q|query)=/, "").toUpperCase();
    if (name === undefined || !["A", "SRV", "CNAME", "PTR"].includes(type))
      throw new Error("usage: nslookup [-type=A|SRV|CNAME|PTR] NAME [SERVER]");
    const question = /^\d+(\.\d+){3}$/.test(name)
      ? { name: `${name.split(".").reverse().join(".")}.in-addr.arpa.`, type: "PTR" }
      : { name, type };
    const reply = await search(system, { ...config, servers: [server], attempts: 1 }, question, signal);
    if (reply === undefined) {
      stdout(";; no servers could be reached\n");
      return 1;
    }
    stdout(`Server:\t\t${server}\nAddress:\t${server}:53\n\n`);
    stdout(reply.answers.map(formatRecord).join("") || `** server can't find ${name}: ${reply.rcode.replace("NOERROR", "No answer")}\n`);
    return reply.answers.length === 0 ? 1 : 0;
  };

function formatRecord({ name, type, data }: DNSRecord): string {
  if (type === "SRV") return `${name}\tservice = ${data.priority} ${data.weight} ${data.port} ${data.target}\n`;
  return type === "A" ? `Name:\t${name}\nAddress: ${data}\n` : `${name}\t${type === "CNAME" ? "canonical name" : "name"} = ${data}\n`;
}
