// `lenj join`: adds this host as a node to a lab on another host.
import { hostname } from "node:os";
import { defined, SystemClock } from "@lenj/base";
import { loadKubeconfig } from "@lenj/client";
import type { LabConfig, Member } from "@lenj/lab";
import {
  addressTowards,
  becomeNode,
  createLink,
  discoverLab,
  type Enrolment,
  isRoot,
  linkDevice,
  parseToken,
  remainNode,
  removeNamespaces,
  requestLink,
  startNamespaces,
  writeIdentity,
} from "@lenj/lab/backends";
import {
  checkNewStateDirectory,
  commandFor,
  createStateDirectory,
  findLab,
  isUp,
  type Lab,
  LabChannel,
  labIdentity,
  labPaths,
  prepareToStart,
  rememberLab,
  supervisorMethods,
  withLabLock,
  writeLab,
} from "@lenj/lab/drivers";
import { checkHost } from "../drivers/check-host.js";
import { followStart, type Progress, startProgress } from "../drivers/follow-start.js";

export interface JoinOptions {
  readonly state: string;
  /** ADDRESS:PORT of the lab. Undefined restarts the node of a host that has already joined. */
  readonly server: string | undefined;
  readonly token?: string;
  readonly hashes: readonly string[];
  readonly nodeName?: string;
}

export async function join(options: JoinOptions): Promise<void> {
  const say = startProgress();
  if (!isRoot()) throw new Error("Cannot join: connecting this host to the lab's network needs root.");
  const lab = await withLabLock(options.state, () => joinAlone(options, say));
  await followStart(lab, say);
  process.stdout.write(`
Node ${lab.config.member?.name} is ready for pods. On this host:
  npx ${commandFor(lab.paths.state)} status        show the node's processes
  npx ${commandFor(lab.paths.state)} down          stop the node; \`lenj join\` starts it again
`);
}

async function joinAlone(options: JoinOptions, say: Progress): Promise<Lab> {
  const existing = findLab(options.state);
  if (existing === undefined) checkNewStateDirectory(labPaths(options.state).state);
  if (existing !== undefined && existing.config.member === undefined)
    throw new Error(`${existing.paths.state} already holds a lab. Choose another directory with --state.`);
  if (existing !== undefined && (await isUp(existing)))
    throw new Error(`Node ${existing.config.member?.name} is already running on this host. To restart it, run \`lenj down\` first.`);
  if (options.server === undefined && existing === undefined)
    throw new Error("Specify the lab to join. `lenj token create` on its host prints the full command.");
  const lab = existing === undefined || options.server !== undefined ? await enrol(options, say) : await enrolAgain(existing);
  await start(lab, say);
  return lab;
}

/** Writes nothing to this host until the lab has accepted the node. */
async function enrol({ state, server = "", hashes, ...options }: JoinOptions, say: Progress): Promise<Lab> {
  const [, address = "", port = ""] = /^([\d.]+):(\d{1,5})$/.exec(server) ?? [];
  if (address === "") throw new Error(`Cannot join ${JSON.stringify(server)}: must be ADDRESS:PORT, as \`lenj token create\` prints it`);
  const token = parseToken(options.token ?? "");
  if (token === undefined) throw new Error("--token must be of the form abcdef.0123456789abcdef, as `lenj token create` prints it");
  const name = (options.nodeName ?? hostname()).toLowerCase();
  if (!/^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/.test(name))
    throw new Error(`Invalid node name ${JSON.stringify(name)}. Choose a --node-name of lowercase letters, digits and dashes.`);
  const config = await discoverLab(server, token, hashes);
  say(`found the lab at ${server}`);
  await checkHost(say);
  const enrolment = await becomeNode(config, name, new SystemClock());
  say(`registered as ${name}`);
  const undo = findLab(state) === undefined ? createStateDirectory(labPaths(state).state) : undefined;
  return saveNode(enrolment, { name, lab: { address, port: Number(port) }, ca: config.caData }, state).catch((error: unknown) => {
    undo?.();
    throw error;
  });
}

async function enrolAgain({ config: { member }, paths }: Lab): Promise<Lab> {
  const { name, lab } = member as Member;
  const { grpcServer: _, ...known } = await loadKubeconfig(`${paths.kubeconfigs}/${name}`);
  const config = { ...known, server: `https://${lab.address}:${lab.port}`, tlsServerName: "kubernetes" };
  const enrolment = await remainNode(config, name, new SystemClock()).catch((error: Error) => {
    throw new Error(`Cannot join ${lab.address}:${lab.port} again: ${error.message}`, { cause: error });
  });
  return saveNode(enrolment, { name, lab, ca: known.caData ?? "" }, paths.state);
}

/** Saves the link and the credentials that the lab issues to the node. */
async function saveNode(
  { client, identity }: Enrolment,
  node: Pick<Member, "name" | "lab"> & { readonly ca: string },
  state: string,
): Promise<Lab> {
  const { name, lab, ca } = node;
  const clock = new SystemClock();
  try {
    const link = await requestLink(client, name, await addressTowards(lab), clock);
    const paths = labPaths(state);
    const { isolateNodes } = findLab(state)?.config ?? { isolateNodes: true };
    const joined = { config: { ...memberConfig(labIdentity(state), { name, link, lab }), ...defined({ isolateNodes }) }, paths };
    writeLab(joined);
    await writeIdentity({ client, clock }, { name, link, identity, ca }, paths);
    return prepareToStart(joined);
  } finally {
    await client.close();
  }
}

const memberConfig = (id: string, member: Member): LabConfig => ({
  id,
  nodes: 0,
  storeReplicas: 0,
  ports: { apiserver: 0, grpc: 0, stores: [] },
  containerRuntime: "embedded",
  member,
  ...defined({ hasIPv6: member.link.hasIPv6, clock: member.link.clock }),
  ...defined({ lacksPodNetwork: member.link.lacksPodNetwork, lacksServiceProxy: member.link.lacksServiceProxy }),
});

async function start(lab: Lab, say: Progress): Promise<void> {
  const { link, lab: other } = lab.config.member as Member;
  await removeNamespaces(lab);
  rememberLab(lab.config.id, lab.paths.state);
  await startNamespaces(lab, []);
  await createLink(lab, link, { local: await addressTowards(other), remote: other.address });
  await new LabChannel(lab.paths).call(supervisorMethods.addRemoteHost, {
    name: "lab",
    address: link.apiserver,
    link: linkDevice(link.id),
  });
  say(`connected to ${other.address}`);
}
