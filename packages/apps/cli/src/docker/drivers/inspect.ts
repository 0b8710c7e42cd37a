// `docker inspect` in its three forms, and `docker port`.
import { type CommandLine, checkFlags, DockerError, valueOf } from "../command-line.js";
import { describeNode, formatBindings, isUp, portsOf } from "../objects.js";
import { formatObjects } from "../templates.js";
import { findAttached, inspectAttached, inspectNetwork, isOwnNetwork, networkName, noSuchContainer } from "./network.js";
import { findNode, type KindNode, observeNode } from "./nodes.js";
import type { RealDocker } from "./real-docker.js";

/** `group` is "container" or "network", or empty for `docker inspect`. Undefined if the real Docker can answer alone. */
export async function inspect(
  docker: RealDocker,
  nodes: readonly KindNode[],
  group: string,
  line: CommandLine,
): Promise<number | undefined> {
  const type = group || valueOf(line, "type") || "";
  const command = [...(group ? [group] : []), "inspect"];
  const flags = line.flagWords.filter((word) => !word.startsWith("--format="));
  const describe = async (given: string): Promise<object | undefined> => {
    if (["", "network"].includes(type) && isOwnNetwork(given)) return inspectNetwork(docker, nodes, given);
    if (!["", "container"].includes(type)) return undefined;
    const [node, attached] = [findNode(nodes, given), findAttached(given)];
    if (node !== undefined) return describeNode(node, await observeNode(node), networkName());
    return (
      attached &&
      inspectAttached(
        docker,
        attached,
        flags.filter((word) => !word.startsWith("--type=")),
      )
    );
  };
  const own = await Promise.all(line.operands.map(describe));
  if (line.operands.length === 0 || (docker.exists && own.every((object) => object === undefined))) return undefined;
  checkFlags(line, command.join(" "));
  const missing = (given: string): DockerError =>
    type === "container"
      ? noSuchContainer(given)
      : new DockerError(type === "network" ? `Error response from daemon: network ${given} not found` : `Error: No such object: ${given}`);
  const failures: string[] = [];
  const objects = line.operands.flatMap((given, at): object[] => {
    try {
      return own[at] === undefined ? JSON.parse(docker.read([...command, ...flags, "--", given], missing(given))) : [own[at]];
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      failures.push(error.message);
      return [];
    }
  });
  process.stdout.write(formatObjects(objects, valueOf(line, "format")));
  if (failures.length > 0) throw new DockerError(failures.join("\n"));
  return 0;
}

export async function port(node: KindNode, line: CommandLine): Promise<number> {
  checkFlags(line, "port");
  const [, given] = line.operands;
  const bindings = formatBindings(isUp(await observeNode(node)) ? portsOf(node) : {});
  const lines = bindings.flatMap(([key, onHost]) =>
    given === undefined ? `${key} -> ${onHost}\n` : [given, `${given}/tcp`].includes(key) ? `${onHost}\n` : [],
  );
  if (given !== undefined && lines.length === 0) throw new DockerError(`Error: No public port '${given}' published for ${node.name}`);
  process.stdout.write(lines.join(""));
  return 0;
}
