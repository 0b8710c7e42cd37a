// The everyday commands of etcdctl, with its output. They use all members of the lab's store unless --endpoints is given.
import { messageOf } from "@lenj/base";
import { type Bytes, decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { type CallOptions, type EtcdClient, prefixEnd } from "@lenj/etcd-client";
import { ordinals, storeAddress, storePorts } from "@lenj/lab";
import { parseMilliseconds, parseWholeNumber } from "@lenj/lab-commands/parsers";
import type { OptionSyntax, Runnable } from "@lenj/lab-commands/syntax";
import { readAll } from "@lenj/shell/process";
import { formatBytes, formatTable } from "@lenj/store/print-status";
import { oneOf, snapshotRestore, snapshotStatus, writeSnapshot } from "./etcd-snapshots.js";
import type { Program, ProgramContext, Subcommand } from "./program.js";

type Connect = (endpoints: readonly string[]) => EtcdClient;
type SaveBackup = (endpoint?: string) => Promise<Uint8Array>;

interface Context extends ProgramContext {
  readonly etcd: EtcdClient;
  readonly endpoints: readonly string[];
  readonly call: CallOptions;
  readonly connect: Connect;
  readonly saveBackup: SaveBackup;
}

interface Flags {
  readonly endpoints?: string;
  readonly cluster?: boolean;
  readonly commandTimeout?: number;
  readonly prefix?: boolean;
  readonly keysOnly?: boolean;
  readonly printValueOnly?: boolean;
  readonly limit?: number;
  readonly rev?: number;
  readonly consistency?: string;
  readonly writeOut?: string;
}

type Range = [key: string, end?: string];

const endpointOf = (member: number): string => `https://${storeAddress(member)}:${storePorts.client}`;
export const storeMembers = ordinals(3).map((member) => ({ name: `store-${member}`, endpoint: endpointOf(member) }));

const range = [{ usage: "<key>" }, { usage: "[range_end]" }];
const prefix: OptionSyntax = { usage: "--prefix", help: "select all keys that start with the key" };
const writeOut: OptionSyntax = { usage: "-w, --write-out <format>", help: "simple (default) or table", parse: oneOf("simple", "table") };
const commonOptions: readonly OptionSyntax[] = [
  { usage: "--endpoints <list>", help: `members to use, such as store-1 or ${endpointOf(1)} (default: all)` },
  { usage: "--command-timeout <duration>", help: "how long to wait for a response (default: 5s)", parse: parseMilliseconds },
  ...["cacert", "cert", "key"].map((name) => ({ usage: `--${name} <file>`, help: "ignored: the playground's store has no TLS" })),
];

const commands: readonly Runnable<Context>[] = [
  {
    name: "get",
    description: "read a key or a range of keys",
    arguments: range,
    options: [
      prefix,
      { usage: "--keys-only", help: "print no values" },
      { usage: "--print-value-only", help: "print no keys" },
      { usage: "--limit <count>", help: "maximum number of keys", parse: parseWholeNumber },
      { usage: "--rev <revision>", help: "read at this revision", parse: parseWholeNumber },
      { usage: "--consistency <level>", help: "l for linearizable (default), s for serializable", parse: oneOf("l", "s") },
    ],
    async run({ etcd, call, stdout }, keys: Range, flags: Flags) {
      const { keysOnly = false, limit = 0, rev: revision = 0 } = flags;
      const { kvs } = await etcd.range(
        { ...rangeOf(keys, flags), keysOnly, limit, revision, serializable: flags.consistency === "s" },
        call,
      );
      for (const { key, value } of kvs) stdout((flags.printValueOnly ? "" : lineOf(key)) + lineOf(value));
    },
  },
  {
    name: "put",
    description: "write a key; without a value, read it from standard input",
    arguments: [{ usage: "<key>" }, { usage: "[value]" }],
    async run({ etcd, call, stdin, stdout }, [key, value]: [string, string?]) {
      await etcd.put({ key: encodeUTF8(key), value: encodeUTF8(value ?? (await readAll(stdin))) }, call);
      stdout("OK\n");
    },
  },
  {
    name: "del",
    description: "delete a key or a range of keys",
    arguments: range,
    options: [prefix],
    run: async ({ etcd, call, stdout }, keys: Range, flags: Flags) =>
      stdout(`${(await etcd.deleteRange(rangeOf(keys, flags), call)).deleted}\n`),
  },
  {
    name: "watch",
    description: "print the changes of a key or a range of keys until Ctrl-C",
    arguments: range,
    options: [prefix, { usage: "--rev <revision>", help: "start at this revision", parse: parseWholeNumber }],
    async run({ etcd, signal, stdout }, keys: Range, flags: Flags) {
      for await (const { events } of etcd.watch({ ...rangeOf(keys, flags), startRevision: flags.rev ?? 0, signal }))
        for (const { type, kv } of events) if (kv !== undefined) stdout(`${["PUT", "DELETE"][type]}\n${lineOf(kv.key)}${lineOf(kv.value)}`);
    },
  },
  {
    name: "endpoint status",
    description: "show each member's role, term and Raft index",
    options: [writeOut, { usage: "--cluster", help: "use all members" }],
    run: showEndpoints,
  },
  {
    name: "endpoint health",
    description: "check that each member can serve a linearizable read",
    options: [writeOut, { usage: "--cluster", help: "use all members" }],
    run: checkEndpoints,
  },
  {
    name: "snapshot save",
    description: "save a backup of the store",
    arguments: [{ usage: "<file>" }],
    async run(context, [file]: [string]) {
      const { endpoints, saveBackup } = context;
      writeSnapshot(context, file, await saveBackup(endpoints.length === 1 ? endpoints[0] : undefined));
    },
  },
  snapshotStatus,
  {
    name: "member list",
    description: "list the members of the store",
    options: [writeOut],
    async run({ etcd, call, stdout }, _, flags: Flags) {
      const { members } = await etcd.memberList({}, call);
      const rows = members.map(({ ID, name, peerURLs, clientURLs, isLearner }) => [
        ID.toString(16),
        name === "" ? "unstarted" : "started",
        name,
        peerURLs.join(),
        clientURLs.join(),
        String(isLearner),
      ]);
      stdout(formatRows(["ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"], rows, flags));
    },
  },
];

export function createEtcdctl(connect: Connect, saveBackup: SaveBackup): Program {
  const connected = commands.map(
    (command): Subcommand => ({
      ...command,
      options: [...(command.options ?? []), ...commonOptions],
      async run(context, args, flags: Flags) {
        const endpoints =
          (flags.cluster ? undefined : (flags.endpoints ?? context.env["ETCDCTL_ENDPOINTS"]))?.split(",").map(resolveEndpoint) ??
          storeMembers.map(({ endpoint }) => endpoint);
        const etcd = connect(endpoints);
        try {
          await command.run(
            {
              ...context,
              etcd,
              endpoints,
              connect,
              saveBackup,
              call: { signal: context.signal, timeoutMs: flags.commandTimeout ?? 5_000 },
            },
            args,
            flags,
          );
        } finally {
          await etcd.close();
        }
      },
    }),
  );
  return {
    name: "etcdctl",
    description: "Read and write the cluster's store directly.",
    errorPrefix: "Error",
    groups: { "Commands:": [...connected, snapshotRestore] },
  };
}

/** etcdctl also accepts its global flags before the command. */
export function withFlagsLast(args: readonly string[]): readonly string[] {
  const start = Math.max(
    0,
    args.findIndex((word) => word === "help" || commands.some(({ name }) => name.split(" ")[0] === word)),
  );
  return [...args.slice(start), ...args.slice(0, start)];
}

async function showEndpoints({ etcd, call, endpoints, stdout, stderr, fail, signal }: Context, _: unknown, flags: Flags): Promise<void> {
  const rows: string[][] = [];
  for (const endpoint of endpoints) {
    try {
      const { header, version, dbSize, leader, isLearner, raftTerm, raftIndex, raftAppliedIndex, errors } = await etcd.status({
        ...call,
        endpoint,
      });
      const id = header?.memberId;
      rows.push(
        [
          endpoint,
          id?.toString(16),
          version,
          formatBytes(dbSize),
          leader === id,
          isLearner,
          raftTerm,
          raftIndex,
          raftAppliedIndex,
          errors.join(", "),
        ].map(String),
      );
    } catch (error) {
      signal.throwIfAborted();
      stderr(`Failed to get the status of endpoint ${endpoint} (${(error as Error).message})\n`);
      fail();
    }
  }
  stdout(
    formatRows(
      ["ENDPOINT", "ID", "VERSION", "DB SIZE", "IS LEADER", "IS LEARNER", "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS"],
      rows,
      flags,
    ),
  );
}

async function checkEndpoints({ connect, call, endpoints, clock, stdout, fail, signal }: Context, _: unknown, flags: Flags): Promise<void> {
  const rows: string[][] = [];
  for (const endpoint of endpoints) {
    const [etcd, startMs] = [connect([endpoint]), clock.monotonicMs()];
    const problem = await etcd.range({ key: encodeUTF8("health") }, call).then(() => "", messageOf);
    const took = `${Math.round(clock.monotonicMs() - startMs)}ms`;
    await etcd.close();
    signal.throwIfAborted();
    if (problem !== "") fail();
    const verdict =
      problem === "" ? `healthy: successfully committed proposal: took = ${took}` : `unhealthy: failed to commit proposal: ${problem}`;
    rows.push(flags.writeOut === "table" ? [endpoint, String(problem === ""), took, problem] : [`${endpoint} is ${verdict}`]);
  }
  stdout(formatRows(["ENDPOINT", "HEALTH", "TOOK", "ERROR"], rows, flags));
}

/** As on a control plane node, localhost is the first member. */
function resolveEndpoint(text: string): string {
  if (/^(https?:\/\/)?(\[?127\.0\.0\.1\]?|localhost):2379$/.test(text)) return endpointOf(1);
  const member = storeMembers.find(({ name, endpoint }) => [name, endpoint, endpoint.replace("https://", "")].includes(text));
  if (member === undefined)
    throw new Error(`Unknown endpoint ${JSON.stringify(text)}: must be one of ${storeMembers.flatMap(Object.values).join(", ")}`);
  return member.endpoint;
}

function rangeOf([key, end]: Range, flags: Flags): { key: Bytes; rangeEnd: Bytes } {
  if (!flags.prefix) return { key: encodeUTF8(key), rangeEnd: encodeUTF8(end ?? "") };
  if (end !== undefined) throw new Error("Give either the end of the range or --prefix");
  return { key: encodeUTF8(key || "\0"), rangeEnd: prefixEnd(encodeUTF8(key)) };
}

function formatRows(titles: readonly string[], rows: readonly string[][], flags: Flags): string {
  return flags.writeOut === "table" ? `${formatTable(titles, rows)}\n` : rows.map((row) => `${row.join(", ")}\n`).join("");
}

/** The control characters of a binary value would garble the terminal. */
function lineOf(bytes: Uint8Array): string {
  return `${decodeUTF8(bytes).replace(/[^\P{Cc}\n\t]/gu, "·")}\n`;
}
