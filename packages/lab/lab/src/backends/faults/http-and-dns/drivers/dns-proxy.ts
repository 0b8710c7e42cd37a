// Answers the DNS queries that faults select, over UDP and TCP, and forwards the others to the server that the pod asked.
import type { Socket as DatagramSocket } from "node:dgram";
import { once } from "node:events";
import type { Socket } from "node:net";
import { SystemRandom } from "@lenj/base";
import type { DNSFaultParameters } from "@lenj/faults";
import { planAnswer } from "../dns-answers.js";
import type { ProxyPorts } from "../redirect-rules.js";
import type { Counted } from "./message-faults.js";
import type { ProxySockets, Route } from "./sockets.js";

/** Resolvers give up after this time. */
const responseMsMax = 5_000;

export async function serveDNS(sockets: ProxySockets, faults: () => readonly Counted<DNSFaultParameters>[]): Promise<ProxyPorts> {
  const random = new SystemRandom();
  const answer = async (query: Buffer, forward: () => Promise<Buffer | undefined>): Promise<Buffer | undefined> => {
    const planned = planAnswer(query, faults(), random);
    if (planned === undefined) return await forward();
    planned.fault.onHit?.();
    return planned.response;
  };

  const datagrams = await sockets.listenForDatagrams("udp6").catch(() => sockets.listenForDatagrams("udp4"));
  datagrams.on("message", (query, { address, port }) => {
    answer(query, async () => exchangeDatagrams(await sockets.connectDatagrams(address), query)).then(
      (response) => response && datagrams.send(response, port, address, () => {}),
      () => {}, // The client notices an unreachable server by its timeout.
    );
  });

  const serveStream = async (client: Socket, route: Route): Promise<void> => {
    for await (const query of messagesOf(client)) {
      const response = await answer(query, async () => {
        const server = await sockets.connect(client, route);
        server.write(framed(query));
        for await (const message of messagesOf(server)) return message;
        throw new Error("The server closed the connection");
      });
      if (response !== undefined) client.write(framed(response));
    }
  };
  const outgoing = await sockets.listen("outgoing", (client, to) => void serveStream(client, to).catch(() => client.destroy()));
  return { outgoing, datagrams: datagrams.address().port };
}

async function exchangeDatagrams(server: DatagramSocket, query: Buffer): Promise<Buffer> {
  try {
    server.send(query);
    return (await once(server, "message", { signal: AbortSignal.timeout(responseMsMax) }))[0] as Buffer;
  } finally {
    server.close();
  }
}

/** Over TCP, each message follows its length (RFC 1035, 4.2.2). */
const framed = (message: Buffer): Buffer => Buffer.concat([Uint8Array.of(message.length >> 8, message.length), message]);

async function* messagesOf(socket: Socket): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const chunk of socket) {
    rest = Buffer.concat([rest, chunk as Buffer]);
    while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE()) {
      const end = 2 + rest.readUInt16BE();
      yield rest.subarray(2, end);
      rest = rest.subarray(end);
    }
  }
}
