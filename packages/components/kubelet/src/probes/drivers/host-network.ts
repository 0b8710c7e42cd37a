// The sockets of probes and hooks.
import { once } from "node:events";
import { type IncomingMessage, type RequestOptions, request as requestHTTP } from "node:http";
import { request as requestHTTPS } from "node:https";
import { connect } from "node:net";
import { readStart, SystemClock } from "@lenj/base";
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

function get({ protocol, ...target }: ProbeRequest): Promise<ProbeReply> {
  const options: RequestOptions = { ...target, agent: false, insecureHTTPParser: true };
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage): void => {
      const { statusCode: code = 0, headers } = response;
      const replyOf = (body: Buffer): ProbeReply => ({ code, body: body.toString("utf8", 0, bodyBytesMax), location: headers.location });
      readStart(response, bodyBytesMax - 1).then((body) => resolve(replyOf(body)), reject);
    };
    // Probes do not verify certificates: a pod's certificate is its own affair.
    const request =
      protocol === "https:" ? requestHTTPS({ ...options, rejectUnauthorized: false }, onResponse) : requestHTTP(options, onResponse);
    request.on("error", reject);
    request.end();
  });
}
