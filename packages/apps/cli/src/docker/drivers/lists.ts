// `docker ps` and `docker network ls`: Lenj's rows among those of the real Docker.
import { readKindNetwork } from "@lenj/lab/drivers";
import { type CommandLine, checkFlags, DockerError, isSet, valueOf } from "../command-line.js";
import { isNetworkSelected, isNodeSelected, parseFilters } from "../filters.js";
import { isUp, networkRow, nodeRow } from "../objects.js";
import { compileFormat, formatTable, type ListFormat, parseListFormat, type Row } from "../templates.js";
import { isOwnNetwork, networkCreatedAtMs, networkName } from "./network.js";
import { type KindNode, observeNode } from "./nodes.js";
import type { RealDocker } from "./real-docker.js";

/** A formatted row, and what it is sorted by. */
type Entry = readonly [key: string, text: string];

const titles = { CreatedAt: "CREATED AT", Labels: "LABELS" };
const containerTitles: Row = {
  ID: "CONTAINER ID",
  Image: "IMAGE",
  Command: "COMMAND",
  RunningFor: "CREATED",
  Status: "STATUS",
  Ports: "PORTS",
  Names: "NAMES",
  Size: "SIZE",
  State: "STATE",
  Mounts: "MOUNTS",
  LocalVolumes: "LOCAL VOLUMES",
  Networks: "NETWORKS",
  ...titles,
};
const networkTitles: Row = {
  ID: "NETWORK ID",
  Name: "NAME",
  Driver: "DRIVER",
  Scope: "SCOPE",
  IPv4: "IPV4",
  IPv6: "IPV6",
  Internal: "INTERNAL",
  ...titles,
};

/** Docker formats its own rows. If it fails, as it does without a daemon, the nodes are listed all the same. */
function readEntries(docker: RealDocker, command: readonly string[], key: string, { row }: ListFormat): Entry[] {
  try {
    const output = docker.exists ? docker.read([...command, `--format=\x1e{{.${key}}}\x1f${row}`]) : "";
    const records = output.split("\x1e").slice(1);
    return records.map((record) => record.slice(0, -1).split("\x1f")).map(([found = "", text = ""]) => [found, text]);
  } catch (error) {
    if (!(error instanceof DockerError)) throw error;
    process.stderr.write(`WARNING: only Lenj's part is listed: ${error.message}\n`);
    return [];
  }
}

function print(entries: readonly Entry[], { isTable, row }: ListFormat, header: Row): number {
  const lines = entries.map(([, text]) => text);
  for (const line of isTable ? formatTable([compileFormat(row, 1)(header), ...lines]) : lines) process.stdout.write(`${line}\n`);
  return 0;
}

const withoutFormat = ({ flagWords }: CommandLine): string[] => flagWords.filter((word) => !/^(-q|--quiet|--format)(=|$)/.test(word));

export async function listContainers(docker: RealDocker, nodes: readonly KindNode[], line: CommandLine): Promise<number> {
  checkFlags(line, "ps");
  if (line.operands.length > 0) throw new DockerError("docker: 'docker ps' accepts no arguments");
  const [filters, network] = [parseFilters(line.flags["filter"]), networkName()];
  const columns = Object.keys(containerTitles).slice(0, isSet(line, "size") ? 8 : 7);
  const format = parseListFormat(valueOf(line, "format"), isSet(line, "quiet"), columns);
  const render = compileFormat(format.row, 1);
  const limit = Number(valueOf(line, "last") ?? (isSet(line, "latest") ? 1 : 0));
  const showsAll = isSet(line, "all") || limit > 0 || filters.has("status");
  const own = await Promise.all(
    nodes.map(async (node): Promise<Entry[]> => {
      const state = await observeNode(node);
      if (!isNodeSelected(filters, node, state, network) || !(showsAll || isUp(state))) return [];
      const row = nodeRow(node, state, network, isSet(line, "no-trunc"), Date.now());
      return [[row["CreatedAt"] ?? "", render(row)]];
    }),
  );
  // Docker does not know which of its containers are on the network.
  const isOwnFilter = (word: string): boolean => isOwnNetwork(/^--filter=network=(.*)/.exec(word)?.[1]);
  const attached = readKindNetwork().containers.map(({ id }) => `--filter=id=${id}`);
  const flags = withoutFormat(line).flatMap((word) => (isOwnFilter(word) && attached.length > 0 ? attached : word));
  const timeOf = ([key]: Entry): number => Date.parse(key.replace(/ \S+$/, ""));
  const entries = [...own.flat(), ...readEntries(docker, ["ps", ...flags], "CreatedAt", format)].sort((a, b) => timeOf(b) - timeOf(a));
  return print(limit > 0 ? entries.slice(0, limit) : entries, format, containerTitles);
}

export function listNetworks(docker: RealDocker, nodes: readonly KindNode[], line: CommandLine): number {
  checkFlags(line, "network ls");
  const format = parseListFormat(valueOf(line, "format"), isSet(line, "quiet"), Object.keys(networkTitles).slice(0, 4));
  const name = networkName();
  const row = networkRow(name, networkCreatedAtMs(nodes), isSet(line, "no-trunc"));
  const isSelected = isNetworkSelected(parseFilters(line.flags["filter"]), name, nodes.length > 0);
  const own: Entry[] = isSelected ? [[name, compileFormat(format.row, 1)(row)]] : [];
  const real = readEntries(docker, ["network", "ls", ...withoutFormat(line)], "Name", format).filter(([key]) => !isOwnNetwork(key));
  const entries = [...own, ...real].sort(([a], [b]) => a.localeCompare(b, "en", { numeric: true }));
  return print(entries, format, networkTitles);
}
