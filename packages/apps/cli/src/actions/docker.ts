// The `docker` wrapper: serves what is about the nodes of kind clusters and their network, and passes the rest to the real Docker.
import { messageOf } from "@lenj/base";
import { type CommandLine, checkFlags, DockerError, parseCommandLine, refusal, valueOf } from "../docker/command-line.js";
import { copy, splitPlace } from "../docker/drivers/copy.js";
import { exec, logs } from "../docker/drivers/exec.js";
import { inspect, port } from "../docker/drivers/inspect.js";
import { lifecycle } from "../docker/drivers/lifecycle.js";
import { listContainers, listNetworks } from "../docker/drivers/lists.js";
import * as network from "../docker/drivers/network.js";
import { findNode, type KindNode, listNodes } from "../docker/drivers/nodes.js";
import { RealDocker } from "../docker/drivers/real-docker.js";
import { refusedCommands } from "../docker/wrapper-script.js";

const listFlags = "filter,f= format= no-trunc quiet,q";
const stopFlags = "signal,s= timeout,t= time=";
const syntaxes: Readonly<Record<string, string>> = {
  exec: "detach,d detach-keys= env,e= env-file= interactive,i privileged tty,t user,u= workdir,w=",
  cp: "archive,a follow-link,L quiet,q",
  ps: `${listFlags} all,a last,n= latest,l size,s`,
  inspect: "format,f= size,s type=",
  logs: "details follow,f since= tail,n= timestamps,t until=",
  stop: stopFlags,
  restart: stopFlags,
  kill: "signal,s=",
  rm: "force,f link,l volumes,v",
  "network ls": listFlags,
  "network inspect": "format,f= verbose,v",
  "network connect": "alias= ip= ip6= link= link-local-ip= driver-opt= gw-priority=",
  "network disconnect": "force,f",
  "network create": "driver,d= opt,o= label= ipv4 ipv6 attachable internal subnet= gateway= ip-range= aux-address=",
  "network rm": "force,f",
};
const synonyms: Readonly<Record<string, string>> = {
  "container ls": "ps",
  "container list": "ps",
  "container remove": "rm",
  "network list": "network ls",
  "network remove": "network rm",
};

interface Call {
  readonly docker: RealDocker;
  readonly nodes: readonly KindNode[];
  /** Such as "ps" or "network ls". */
  readonly command: string;
  readonly line: CommandLine;
}

/** Resolves with the exit code. `real` is the path of the real Docker, or empty. */
export async function docker([real = "", ...args]: readonly string[]): Promise<number> {
  const docker = new RealDocker(real);
  const group = ["container", "network"].includes(args[0] ?? "") ? (args[0] as string) : "";
  const [words, rest] = [args.slice(0, group ? 2 : 1).join(" "), args.slice(group ? 2 : 1)];
  const command = synonyms[words] ?? words.replace(/^container /, "");
  return reporting(async () => {
    if (command === "run" || command === "create") return network.runContainer(docker, command, rest);
    const line = parseCommandLine(rest, syntaxes[command] ?? "", command === "exec");
    if (line.others.includes("--help")) return docker.run(args);
    const call = { docker, nodes: listNodes(), command, line };
    const served = command.endsWith("inspect")
      ? inspect(docker, call.nodes, group, line)
      : (group === "network" ? serveNetwork : serveContainers)(call);
    return (await served) ?? docker.run(args);
  });
}

async function reporting(work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    process.stderr.write(`${error instanceof DockerError ? "" : "docker: "}${messageOf(error)}\n`);
    return error instanceof DockerError ? error.exitCode : 1;
  }
}

/** Like Docker, goes on after a failure. */
async function forEach(operands: readonly string[], work: (given: string) => Promise<number>): Promise<number> {
  let code = 0;
  for (const given of operands) code = (await reporting(() => work(given))) || code;
  return code;
}

function confirm(given: string): number {
  process.stdout.write(`${given}\n`);
  return 0;
}

/** Undefined leaves the command to the real Docker. */
async function serveContainers(call: Call): Promise<number | undefined> {
  const { docker, nodes, command, line } = call;
  const [first = "", second = ""] = line.operands;
  if (command === "ps") return nodes.length > 0 || !docker.exists ? listContainers(docker, nodes, line) : undefined;
  if (command === "rm" || Object.hasOwn(lifecycle, command)) return changeContainers(call);
  const refused = refusedCommands.includes(command) && line.operands.map((given) => findNode(nodes, given)).find(Boolean);
  if (refused) throw refusal(`\`docker ${command}\` for a node`, `See \`lenj --name kind-${refused.cluster} --help\`.`);
  if (!["cp", "exec", "logs", "port"].includes(command)) return undefined;
  const [[source, from], [target, to]] = [splitPlace(first), splitPlace(second)];
  const given = command === "cp" ? (source ?? target) : first;
  const node = findNode(nodes, given);
  if (node === undefined) return given && !docker.exists ? Promise.reject(network.noSuchContainer(given)) : undefined;
  if (command !== "cp") return { exec, logs, port }[command as "exec" | "logs" | "port"](node, line);
  if (line.operands.length !== 2) throw new DockerError("docker: 'docker cp' requires 2 arguments");
  if (source !== undefined && target !== undefined) throw new DockerError("copying between containers is not supported");
  return copy({ node: findNode(nodes, source), path: from }, { node: findNode(nodes, target), path: to }, line);
}

async function changeContainers({ docker, nodes, command, line }: Call): Promise<number | undefined> {
  const findStarted = (given: string) => (command.endsWith("start") ? network.findAttached(given) : undefined);
  const isOwn = (given: string): boolean => !docker.exists || (findNode(nodes, given) ?? findStarted(given)) !== undefined;
  if (!line.operands.some(isOwn)) return undefined;
  return forEach(line.operands, async (given) => {
    const [node, attached] = [findNode(nodes, given), findStarted(given)];
    if (node === undefined) {
      const code = await docker.run([command, ...line.flagWords, "--", given], network.noSuchContainer(given));
      if (code === 0 && attached && network.inspectAttached(docker, attached)) await network.refreshPorts(docker, attached);
      return code;
    }
    if (command === "rm") throw refusal("`docker rm` for a node", `Run \`kind delete cluster --name ${node.cluster}\`.`);
    checkFlags(line, command, /^((SIG)?KILL|9)$/i.test(valueOf(line, "signal") ?? "9") ? [] : ["signal"]);
    await lifecycle[command]?.(node);
    return confirm(given);
  });
}

async function serveNetwork({ docker, nodes, command, line }: Call): Promise<number | undefined> {
  const [first, second] = line.operands;
  if (command === "network ls") return listNetworks(docker, nodes, line);
  if (command === "network rm" && line.operands.some(network.isOwnNetwork))
    return forEach(line.operands, (given) =>
      network.isOwnNetwork(given)
        ? network.remove(docker, nodes, given).then(() => confirm(given))
        : docker.run(["network", "rm", ...line.flagWords, "--", given]),
    );
  if (!network.isOwnNetwork(first) && findNode(nodes, second) === undefined) return undefined;
  if (command === "network create") network.create(nodes, line);
  else if (command === "network connect" && second !== undefined) await network.connect(docker, nodes, line);
  else if (command === "network disconnect" && second !== undefined) await network.disconnect(nodes, line);
  else return undefined;
  return 0;
}
