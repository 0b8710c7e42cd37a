// Reads the journal and the metrics of a control plane process over the lab's network.

import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { messageOf, secure } from "@lenj/base";
import { type JournalPage, journalPath } from "@lenj/base/journal";
import { connectInside } from "../../api/drivers/tunnels.js";
import { unknownName } from "../../api/errors.js";
import type { LabOperations, ServiceProxy } from "../../api/lab-client.js";
import { readAdminCredentials } from "../../state/drivers/admin-credentials.js";
import { apiserverPorts, controllerManagerAddress, schedulerAddress, storePorts } from "../../topology/addresses.js";
import type { LabPaths } from "../../topology/config.js";

interface LabNetwork {
  readonly paths: LabPaths;
  readonly hosts: readonly { readonly name: string; readonly address: string }[];
  /** Absent inside the lab's network. */
  readonly tunnel?: ServiceProxy["server"] | undefined;
}

const ports = { store: storePorts.metrics, apiserver: apiserverPorts.rest, scheduler: 10_259, "controller-manager": 10_257 };
const responseMsMax = 3_000;

export function pageOperations(network: () => LabNetwork | Promise<LabNetwork>): Pick<LabOperations, "readJournal" | "readMetrics"> {
  return {
    readJournal: async (name, cursor) =>
      JSON.parse(await readPage(await network(), name, "journal", `${journalPath}?cursor=${encodeURIComponent(cursor)}`)) as JournalPage,
    readMetrics: async (name) => await readPage(await network(), name, "metrics", "/metrics"),
  };
}

async function readPage({ paths, hosts, tunnel }: LabNetwork, name: string, title: string, path: string): Promise<string> {
  // A compact lab's scheduler and controller manager have addresses, but no hosts of their own.
  const addresses = new Map([
    ["scheduler-1", schedulerAddress],
    ["controller-manager-1", controllerManagerAddress],
  ]);
  for (const host of hosts) if (/^(store|apiserver)-\d+$/.test(host.name)) addresses.set(host.name, host.address);
  const host = addresses.get(name);
  if (host === undefined) throw unknownName("control plane process", name, [...addresses.keys()]);
  const kind = name.replace(/-\d+$/, "") as keyof typeof ports;
  const port = ports[kind];
  const signal = AbortSignal.timeout(responseMsMax);
  let socket: Socket | undefined;
  try {
    if (!host) throw new Error("it is not running");
    socket = tunnel === undefined ? connect({ host, port }) : await connectInside(tunnel, `${host}:${port}`, signal);
    if (socket.on("error", () => {}).connecting) await once(socket, "connect", { signal });
    // The certificates of the other two may be self-signed. A client certificate, unlike a token, gives a server nothing to reuse.
    if (kind !== "store")
      socket = await secure({ socket, host, ...readAdminCredentials(paths), rejectUnauthorized: kind === "apiserver" }, signal);
    // `once` and `text` report errors.
    const request = get({ host, port, path, signal, createConnection: () => socket }).on("error", () => {});
    const [response] = (await once(request, "response")) as [IncomingMessage];
    if (response.statusCode !== 200) throw new Error(`it responded with status ${response.statusCode}`);
    return await text(response);
  } catch (cause) {
    throw new Error(`Cannot read the ${title} of ${name}: ${signal.aborted ? "it does not respond" : messageOf(cause)}`, { cause });
  } finally {
    socket?.destroy();
  }
}
