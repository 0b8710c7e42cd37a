// Connections through a proxy that speaks HTTP CONNECT.
import { once } from "node:events";
import { type Agent, type RequestOptions, request } from "node:http";
import { Agent as HTTPSAgent } from "node:https";
import { type Duplex, pipeline } from "node:stream";
import { connectedPair } from "../http/connected-pair.js";

/** Returns at once, as `net.connect` does: the connection emits `connect` or `error`, and destroying it ends the attempt. */
export type Tunnel = (host: string, port: number) => Duplex;

/** `proxy` is for messages. */
export function tunnelVia(proxy: string, connect: NonNullable<RequestOptions["createConnection"]>): Tunnel {
  return (host, port) => {
    const [near, far] = connectedPair();
    const path = `${host.includes(":") ? `[${host}]` : host}:${port}`;
    const asked = request({ method: "CONNECT", path, headers: { host: path }, createConnection: connect }).end();
    near.once("close", () => asked.destroy());
    once(asked, "connect").then(
      ([{ statusCode, statusMessage }, socket, head]) => {
        if (statusCode !== 200) {
          socket.destroy();
          return near.destroy(
            new Error(`proxy error from ${proxy} while dialing ${path}, code ${statusCode}: ${statusCode} ${statusMessage}`),
          );
        }
        socket.unshift(head);
        // Whichever side fails, `near` ends, and its user reports that.
        pipeline(socket, far, socket, () => socket.destroy());
        return near.emit("connect");
      },
      (error: Error) => near.destroy(error),
    );
    return near;
  };
}

/** Makes `agent` open its connections through the tunnel, if there is one. */
export function through<A extends Agent>(tunnel: Tunnel | undefined, agent: A): A {
  if (tunnel === undefined) return agent;
  const secure = agent instanceof HTTPSAgent ? agent.createConnection.bind(agent) : undefined;
  agent.createConnection = (options) => {
    const socket = tunnel(options.host ?? "", Number(options.port));
    return secure?.({ ...options, socket } as RequestOptions) ?? socket;
  };
  return agent;
}
