// Commands that make, change and end labs.
import { importBundled } from "@lenj/base/programs";
import { readUserText } from "@lenj/lab/host/drivers/user-file";
import { stateOfName } from "@lenj/lab/state/drivers/known-labs";
import { Argument, type Command, Option } from "commander";
import {
  parseAPIServers,
  parseBytes,
  parseCPUs,
  parseDNSReplicas,
  parseGroups,
  parseIPFamilies,
  parseLifetime,
  parseNodeCount,
  parseNodeMemory,
  parsePort,
  parsePretendNodes,
  parsePublished,
  parseRate,
  parseReplicas,
  parseRuntime,
  parseSeconds,
  parseTimeMs,
} from "../arguments.js";
import { readSettings, type Setting } from "../settings-file.js";
import type { ProgramContext } from "./context.js";

export function addLifecycle(program: Command, context: ProgramContext): void {
  program
    .command("up")
    .description("bring the lab up and wait until everything is Ready")
    .option("--nodes <number>", "real nodes, up to 250 (default 3)", parseNodeCount)
    .option("--store-replicas <number>", "store replicas: 1, 3 or 5 (default 3)", parseReplicas)
    .option("--apiservers <number>", "api-servers side by side, up to 5 (default 1)", parseAPIServers)
    .option("--dns-replicas <number>", "cluster DNS servers side by side, up to 3 (default 1)", parseDNSReplicas)
    .option(
      "--compact",
      "less memory: components share processes and fail together, and a new lab has one store replica; kept for later starts",
    )
    .option("--no-compact", "a process for each component (the default)")
    .option("--port <port>", "port of the api-server on 127.0.0.1 (default: 6443 if free)", parsePort)
    .option("--container-runtime <name>", "embedded or containerd (default embedded)", parseRuntime)
    .option("--node-memory <bytes>", "memory of each node, such as 2Gi (default: the machine's)", parseNodeMemory)
    .option("--node-cpus <number>", "CPUs of each node, such as 2 or 500m (default: the host's)", parseCPUs)
    .option("--node-disk <bytes>", "disk of each node for what its pods keep there, such as 1Gi (default: the machine's)", parseBytes)
    .option(
      "--publish <port>",
      "port on 127.0.0.1 for a Service: 8080:30080 (its node port) or 8080:shop/web:80; may be repeated",
      parsePublished,
    )
    .option(
      "--eviction-after <duration>",
      "how long pods wait for a node that is gone, such as 10s (default 5m, as upstream)",
      parseSeconds,
    )
    .option(
      "--clock <rate>",
      "how fast the cluster's time of day goes, such as x60, for CronJobs and whatever else waits for a time; containers keep the machine's",
      parseRate,
    )
    .option("--clock-start <time>", "what a new lab's clock shows as it starts, such as 2025-03-09T04:00:00Z (default: now)", parseTimeMs)
    .option("--pretend-nodes <number>", "nodes beside the others whose pods only pretend to run, up to 1000 (default 0)", parsePretendNodes)
    .option(
      "--node-group <group>",
      "nodes that come when pods find no place, and go again: small,max=5,cpu=2,memory=4Gi,label:disk=ssd; they pretend, unless it has kind=real; may be repeated, none ends them",
      parseGroups,
    )
    .option("--ip-families <families>", "addresses of nodes, pods and Services: ipv4 or ipv4,ipv6 (default ipv4)", parseIPFamilies)
    .option("--outside", "let pods and nodes out through this machine, under its address, with its name servers; kept for later starts")
    .option("--no-outside", "end that (the default)")
    .option("--pull-through", "pull images that nodes ask for from their registries, on this machine's side (the default)")
    .option("--no-pull-through", "end that: only `lenj image pull` and `load` bring images; kept for later starts")
    .option("--config <file>", "read options from a YAML file, by the names of their flags, such as node-memory: 2Gi; flags count for more")
    .action(async (given: Record<string, unknown>, command: Command) => {
      const { up } = await importBundled("cli/dist/actions/up.js", () => import("../actions/up.js"));
      const { config, nodeMemory, nodeDisk, evictionAfter, nodeGroup: nodeGroups, ...rest } = withSettings(given, command);
      await up({
        // Whole test suites say so once for all their labs.
        ...(process.env["LENJ_PULL_THROUGH"] === "off" ? { pullThrough: false } : {}),
        state: context.state(),
        ...rest,
        ...(nodeGroups === undefined ? {} : { nodeGroups: nodeGroups as readonly string[] }),
        ...(nodeMemory === undefined ? {} : { nodeMemoryBytes: nodeMemory as number }),
        ...(nodeDisk === undefined ? {} : { nodeDiskBytes: nodeDisk as number }),
        ...(evictionAfter === undefined ? {} : { evictionAfterSeconds: evictionAfter as number }),
      });
    });

  program
    .command("down")
    .description("end everything of the lab")
    .option("--purge", "also delete the lab's state; files that Lenj did not create are kept", false)
    .action(async (options: { purge: boolean }) => {
      const { down } = await import("../actions/down.js");
      await down({ state: context.state(), ...options });
    });

  const token = program.command("token").description("tokens with which other machines join the lab");
  token
    .command("create")
    .description("let another machine add a node to the running lab; prints the command to type there")
    .option("--address <address>", "where that machine finds this one, with a port if it is to be another than the api-server's")
    .addOption(new Option("--ttl <duration>", "how long the token is valid").argParser(parseLifetime).default(86_400_000, "24h"))
    .action(async (options: { address?: string; ttl: number }) => {
      const { createToken } = await import("../actions/token.js");
      await createToken({
        state: context.state(),
        ttlMs: options.ttl,
        ...(options.address === undefined ? {} : { address: options.address }),
      });
    });

  program
    .command("join [server]")
    .description(
      "add a node of this machine to another machine's lab, as `lenj token create` there says; without arguments: start it again",
    )
    .option("--token <token>", "what lets the node in")
    .option("--discovery-token-ca-cert-hash <hash>", "of the lab's authority, so that no other is believed; may be repeated", gatherTexts)
    .option("--node-name <name>", "name of the node (default: the machine's host name)")
    .action(async (server: string | undefined, options: { token?: string; discoveryTokenCaCertHash?: string[]; nodeName?: string }) => {
      const { join } = await import("../actions/join.js");
      const { discoveryTokenCaCertHash: hashes = [], ...rest } = options;
      await join({ state: context.state(), hashes, ...rest, ...(server === undefined ? {} : { server }) });
    });

  program
    .command("list")
    .description("list your labs")
    .action(async () => {
      const { list } = await import("../actions/list.js");
      list();
    });

  program
    .command("scale <what>")
    .description("change a running lab: lenj scale nodes 5. Nodes that go are drained first")
    .addArgument(new Argument("<number>").argParser(parseNodeCount))
    .action(async (what: string, number: number) => {
      if (what !== "nodes") throw new Error(`Cannot scale ${JSON.stringify(what)}: must be nodes`);
      process.stdout.write("Nodes that come start, nodes that go are drained (some seconds)\n");
      await context.change("/scale", { nodes: String(number) });
    });

  const snapshot = program.command("snapshot").description("moments of a running lab to come back to");
  snapshot
    .command("save <name>")
    .description("save what the cluster and its volumes hold now")
    .action(async (name: string) => (await import("../actions/snapshot.js")).save(name, { state: context.state() }));
  snapshot
    .command("list")
    .description("list them")
    .action(async () => (await import("../actions/snapshot.js")).list({ state: context.state() }));
  snapshot
    .command("remove <snapshot>")
    .description("forget one")
    .action(async (name: string) => (await import("../actions/snapshot.js")).remove(name, { state: context.state() }));

  program
    .command("rewind <snapshot>")
    .description("take the lab back to a snapshot; its processes and pods start anew")
    .action(async (name: string) => (await import("../actions/snapshot.js")).rewind(name, { state: context.state() }));

  program
    .command("fork <snapshot>")
    .description("make another lab that goes on from a snapshot, beside this one")
    .option("--state <folder>", "state folder of the new lab")
    .option("--name <name>", "or its name")
    .action(async (name: string, options: { state?: string; name?: string }) => {
      const target = options.name === undefined ? options.state : stateOfName(options.name);
      if (target === undefined) throw new Error("Say where the new lab is to be: --state FOLDER or --name NAME");
      await (await import("../actions/snapshot.js")).fork(name, { state: context.state(), target });
    });
}

const gatherTexts = (text: string, previous: readonly string[] = []): string[] => [...previous, text];

const listSettings: Readonly<Record<string, Setting["list"]>> = { publish: "repeated", "node-group": "repeated", "ip-families": "joined" };
const settingsBytesMax = 64 * 1024;

/** The options with those of the file that no flag gives. */
function withSettings(given: Record<string, unknown>, command: Command): Record<string, unknown> {
  const file = given["config"];
  if (typeof file !== "string") return given;
  const options = command.options.filter((option) => option.long !== "--config" && !option.negate);
  const nameOf = (option: (typeof options)[number]): string => option.name();
  const settings = options.map((option) => ({
    name: nameOf(option),
    isSwitch: option.isBoolean(),
    ...(listSettings[nameOf(option)] && { list: listSettings[nameOf(option)] }),
    parse: (text: string, previous: unknown) => (option.parseArg === undefined ? text : option.parseArg(text, previous)),
  }));
  const values = readSettings(file, readUserText(file, settingsBytesMax), settings);
  const added = options.filter(
    (option) => values.has(nameOf(option)) && !["cli", "env"].includes(command.getOptionValueSource(option.attributeName()) ?? ""),
  );
  return { ...given, ...Object.fromEntries(added.map((option) => [option.attributeName(), values.get(nameOf(option))])) };
}
