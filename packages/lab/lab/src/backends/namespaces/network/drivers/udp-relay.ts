// Relays the datagrams of each client of a socket over a socket of its own, so that responses find their way back.
import { createSocket, type Socket } from "node:dgram";
import { isIP } from "node:net";
import type { RelayTarget } from "./relay.js";

/** One more closes the flow that was idle for the longest time. */
const flowsMax = 256;
const idleMsMax = 60_000;

interface Flow {
  send(datagram: Buffer): void;
  close(): void;
}

/** `isOneShot`: a client uses its port only until each of its datagrams has a response. */
export function relayUDP(inside: Socket, locate: () => RelayTarget, isOneShot = false): void {
  /** By client, in the order of their last datagram. */
  const flows = new Map<string, Flow>();
  inside.on("error", () => {}); // One datagram is lost.
  inside.on("message", (datagram, client) => {
    // No response could be sent to it.
    if (client.port === 0) return;
    const key = `${client.address}:${client.port}`;
    const flow = flows.get(key) ?? openFlow(key, (response) => inside.send(response, client.port, client.address));
    flows.delete(key);
    flows.set(key, flow);
    if (flows.size > flowsMax) flows.values().next().value?.close();
    flow.send(datagram);
  });
  inside.once("close", () => {
    for (const flow of flows.values()) flow.close();
  });

  function openFlow(key: string, respond: (response: Buffer) => void): Flow {
    const { address, port } = locate();
    const outside = createSocket(isIP(address) === 6 ? "udp6" : "udp4");
    let isClosed = false;
    const close = (): void => {
      if (isClosed) return;
      isClosed = true;
      clearTimeout(idle);
      flows.delete(key);
      outside.close();
    };
    const idle = setTimeout(close, idleMsMax);
    const connected = new Promise((resolve) => outside.once("connect", resolve));
    outside.on("error", close).on("message", (response) => {
      idle.refresh();
      respond(response);
      if (isOneShot && ++responses === queries) close();
    });
    let [queries, responses] = [0, 0];
    outside.connect(port, address);
    const send = (datagram: Buffer): void => {
      queries++;
      idle.refresh();
      void connected.then(() => isClosed || outside.send(datagram));
    };
    return { send, close };
  }
}
