// The proxy of the DNS faults of a pod, or of the HTTP faults on one of its ports. It runs in the pod's network namespace.
//
// Arguments: the fault type, the port, and the name of its nftables table, which the supervisor deletes when this process has exited.
// Each line of standard input lists all faults in JSON, each with an `id`. Once they are in effect, it is acknowledged with a line that has
// the hits by ID. After an empty list it gets no new connections. Later faults apply to those that it still has, and it exits without both.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { getOrInsert, messageOf } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import type { DNSFaultParameters, HTTPFaultParameters } from "@lenj/faults";
import { forgetFlows, listFlows } from "@lenj/syscalls/flows";
import { serveDNS } from "../backends/faults/http-and-dns/drivers/dns-proxy.js";
import { serveHTTP } from "../backends/faults/http-and-dns/drivers/http-proxy.js";
import type { Counted } from "../backends/faults/http-and-dns/drivers/message-faults.js";
import { probeOwners } from "../backends/faults/http-and-dns/drivers/probe-owners.js";
import { ProxySockets } from "../backends/faults/http-and-dns/drivers/sockets.js";
import { takeOverConnections } from "../backends/faults/http-and-dns/drivers/take-over.js";
import {
  type ProxyPorts,
  redirectRules,
  sourcePortsOutside,
  spareHandshakes,
  startTracking,
  stopRedirecting,
  unsettledSockets,
} from "../backends/faults/http-and-dns/redirect-rules.js";
import { observeTransparentSockets, sidecarRules } from "../backends/faults/http-and-dns/sidecar-rules.js";
import { runNft } from "../backends/faults/pods/drivers/nft.js";
import { Undo } from "../backends/faults/pods/drivers/undo.js";
import { tryRun } from "../host/drivers/run.js";
import { addressPlan } from "../topology/addresses.js";

type ListedFault = DNSFaultParameters & HTTPFaultParameters & { readonly id: number };

const confirmMsMax = 10_000;

const [type, port, table = ""] = process.argv.slice(2);
const [first = 0, last = 0] = readFileSync("/proc/sys/net/ipv4/ip_local_port_range", "utf8").split(/\s+/).map(Number);
const sockets = new ProxySockets(Number(port), sourcePortsOutside([first, last]));

let hasModules = true;

async function applyRules(input: string): Promise<void> {
  await runNft([], input);
  if (type !== "dns-fault" || hasModules) return;
  // A resolver that keeps its UDP socket would otherwise keep its old route. The responses in flight are lost.
  for (const family of ["IPv4", "IPv6"] as const) {
    const queries = (await listFlows(family)).filter(({ servicePort }) => servicePort === sockets.port);
    await forgetFlows(family, queries);
  }
}

/** Not every kernel has conntrack zones and nft_socket. */
async function startRedirecting(ports: ProxyPorts, exceptions: string): Promise<void> {
  const rules = redirectRules(table, sockets.port, ports, sockets.sourcePorts, hasModules);
  const transparent = hasModules && ports.incoming !== undefined ? observeTransparentSockets(table) : "";
  await applyRules(rules + transparent + exceptions).catch((error: unknown) => {
    if (!hasModules) throw error;
    hasModules = false;
    return startRedirecting(ports, exceptions);
  });
}

async function observeSidecar(): Promise<void> {
  await runNft([], sidecarRules(table, sockets.port, sockets.sourcePorts));
  await probeOwners(table, sockets, addressPlan.address, type === "dns-fault");
}

async function findExceptions(): Promise<string> {
  await runNft([], startTracking);
  return spareHandshakes(table, sockets.port, (await tryRun("ss", ["-Htn", "state", "syn-sent", "state", "syn-recv"])).stdout);
}

/** Connects as the pod would, and waits until the connection arrives here. A source port that R7 or conntrack remembers needs another try. */
async function confirm(triesLeft = 2): Promise<void> {
  const signal = AbortSignal.timeout(confirmMsMax);
  const probe = connect(sockets.port, addressPlan.address);
  try {
    await once(probe, "connect", { signal });
    while (![...sockets.clients].some(({ remotePort }) => remotePort === probe.localPort)) await setTimeout(5, undefined, { signal });
  } catch (error) {
    if (triesLeft > 0 && !signal.aborted) return await confirm(triesLeft - 1);
    throw new Error(`a test connection to port ${port} was not intercepted: ${messageOf(error)}`);
  } finally {
    probe.destroy();
  }
}

async function main(): Promise<void> {
  let faults: Counted<ListedFault>[] = [];
  const hits: Record<number, { all: number; probes: number }> = {};
  const ends = new Map<number, AbortController>();
  const acknowledge = (): boolean => process.stdout.write(`${JSON.stringify(hits)}\n`);
  let hasEnded = false;
  const http =
    type === "dns-fault"
      ? undefined
      : await serveHTTP(
          sockets,
          () => faults,
          () => hasEnded,
        );
  const ports = http ?? (await serveDNS(sockets, () => faults));
  const undo = new Undo();
  const setFaults = (listed: readonly ListedFault[]): void => {
    for (const [id, end] of ends) if (!listed.some((fault) => fault.id === id) && ends.delete(id)) end.abort();
    hasEnded = listed.length === 0;
    faults = listed.map((fault) => {
      const { signal: ended } = getOrInsert(ends, fault.id, () => new AbortController());
      allowListeners(ended);
      const own = (hits[fault.id] ??= { all: 0, probes: 0 });
      return { ...fault, ended, onHit: (isProbe) => Object.assign(own, { all: own.all + 1, probes: own.probes + (isProbe ? 1 : 0) }) };
    });
  };
  const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
  const readFaults = async (): Promise<ListedFault[] | undefined> => JSON.parse((await lines.next()).value ?? "null") ?? undefined;
  for (let listed = await readFaults(); listed?.length; listed = await readFaults()) {
    if (faults.length === 0) {
      await observeSidecar();
      await startRedirecting(ports, http === undefined ? "" : await findExceptions());
      await confirm();
      // Without NFQUEUE, the fault still affects new connections.
      if (http !== undefined) await takeOverConnections(table, http, sockets, hasModules, undo).catch(() => undo.run());
    }
    // Not earlier: a fault's span and duration count from its acknowledgement.
    setFaults(listed);
    acknowledge();
  }
  setFaults([]);
  await undo.run();
  await applyRules(stopRedirecting(table));
  acknowledge();
  const followLaterFaults = async (): Promise<never> => {
    for (let listed = await readFaults(); listed !== undefined; listed = await readFaults()) {
      setFaults(listed);
      acknowledge();
    }
    setFaults([]);
    return await new Promise(() => {});
  };
  await Promise.race([followLaterFaults(), drain(() => faults.length > 0)]);
}

/** A stream that has reached the proxy cannot leave it, and must not end with the fault. The pod's interface ends with the pod. */
async function drain(hasFaults: () => boolean): Promise<void> {
  const isBusy = (): boolean => hasFaults() || sockets.clients.size + sockets.exchanges > 0;
  const isNeeded = async (): Promise<boolean> =>
    isBusy() || (await tryRun("ss", unsettledSockets(sockets.sourcePorts))).stdout.trim() !== "" || isBusy();
  do await setTimeout(500);
  while ((await isNeeded()) && Object.keys(networkInterfaces()).some((name) => name !== "lo"));
}

main().then(
  () => process.exit(0),
  (error: unknown) => process.stderr.write(messageOf(error), () => process.exit(1)),
);
