// Decides whether a client on the host's loopback belongs to the lab's owner. The supervisor accepts the connection, but sees neither the
// host's sockets nor its users, so it asks the helper on the host.
//
// V1. The owner, the owner's subordinate IDs (rootless builders) and root (Docker's daemon) are accepted.
// V2. A client whose user cannot be determined is refused.
import { once } from "node:events";
import { rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { userInfo } from "node:os";
import { text } from "node:stream/consumers";
import { attempt, closerOf, messageOf } from "@lenj/base";
import { readSystemFile } from "../../../host/drivers/user-namespace.js";
import { type Endpoint, findSocketUser } from "../../../host/socket-table.js";
import { planIDMap } from "../../../host/subordinate-ids.js";
import type { LabPaths } from "../../../topology/config.js";

type Sockets = Pick<LabPaths, "sockets">;

interface Connection {
  readonly client: Endpoint;
  readonly server: Endpoint;
}

interface Verdict {
  readonly refusal?: string;
}

/** The kernel can skip a socket while others open and close. */
const readsMax = 3;

const socketOf = ({ sockets }: Sockets): string => `${sockets}/clients.sock`;

/** In the helper. Returns the function that stops the server. */
export async function serveClientChecks(paths: Sockets): Promise<() => Promise<void>> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    text(socket.iterator({ destroyOnReturn: false }))
      .then((request) => judge(JSON.parse(request) as Connection))
      .then((verdict) => socket.end(JSON.stringify(verdict)))
      .catch(() => socket.destroy());
  });
  const close = closerOf(server);
  rmSync(socketOf(paths), { force: true });
  await once(server.listen(socketOf(paths)), "listening");
  return close;
}

/** In the supervisor. Resolves with the reason to refuse the client of `socket`, or with undefined. */
export async function checkClient(paths: Sockets, socket: Socket): Promise<string | undefined> {
  try {
    return (JSON.parse(await text(connect(socketOf(paths)).end(JSON.stringify(connectionOf(socket))))) as Verdict).refusal;
  } catch (error) {
    return `the lab's helper process cannot identify your user (${messageOf(error)}). Run \`lenj down\`, then \`lenj up\``;
  }
}

/** The same for a server that runs on the host's network itself. */
export const checkOwnClient = async (socket: Socket): Promise<string | undefined> => (await judge(connectionOf(socket))).refusal;

const connectionOf = (socket: Socket): Connection => ({
  client: { address: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 },
  server: { address: socket.localAddress ?? "", port: socket.localPort ?? 0 },
});

async function judge({ client, server }: Connection): Promise<Verdict> {
  const owner = process.getuid?.() ?? 0;
  for (let reads = 0; reads < readsMax; reads++) {
    const tables = await Promise.all(["tcp", "tcp6"].map((name) => readFile(`/proc/net/${name}`, "latin1").catch(() => "")));
    const uid = findSocketUser(tables.join("\n"), client, server);
    if (uid === undefined) continue;
    if (uid === 0 || uid === owner || isSubordinate(uid)) return {};
    return { refusal: `you are user ${uid}, and the lab belongs to user ${owner}. Use the port that your own \`lenj up\` prints` };
  }
  return { refusal: "the connection does not come from a process of this Linux host" };
}

function isSubordinate(uid: number): boolean {
  const user = attempt(() => userInfo());
  const map = (user && planIDMap(readSystemFile("/etc/subuid"), user, user.uid)) ?? "";
  return [...map.matchAll(/\d+ (\d+) (\d+)/g)].some(([, start, count]) => uid >= Number(start) && uid < Number(start) + Number(count));
}
