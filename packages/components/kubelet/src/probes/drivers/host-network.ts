// The sockets of probes and hooks.
import { once } from "node:events";
import { type RequestOptions, request as requestHTTP } from "node:http";
import { request as requestHTTPS } from "node:https";
import { connect } from "node:net";
import { readStart, responseTo, SystemClock } from "@lenj/base";
import { bodyBytesMax } from "../http-get.js";
import type { ProbeNetwork, ProbeReply, ProbeRequest } from "../prober.js";

export const hostNetwork: ProbeNetwork = {
  clock: new SystemClock(),
  get,
  async connect(host, port, signal) {
    const socket = connect({ host, port });
    await once(socket, "connect", { signal }).finally(() => socket.destroy());
  },
  probeGRPC: async (...call) => (await import("./grpc-handler.js")).probeGRPC(...call),
};

async function get({ protocol, headers, ...target }: ProbeRequest): Promise<ProbeReply> {
  const options: RequestOptions = { ...target, headers: headers.flat(), agent: false, insecureHTTPParser: true };
  // Probes do not verify certificates: a pod's certificate is its own affair.
  const response = await responseTo(protocol === "https:" ? requestHTTPS({ ...options, rejectUnauthorized: false }) : requestHTTP(options));
  const body = await readStart(response, bodyBytesMax - 1);
  return { code: response.statusCode ?? 0, body: body.toString("utf8", 0, bodyBytesMax), location: response.headers.location };
}
