// Runs a command in a container, over a WebSocket.
import { text } from "node:stream/consumers";
import type { ClientConfig } from "@lenj/client";
import { WebSocket } from "ws";
import type { Fields } from "../scenario.js";

const channels = ["stdin", "stdout", "stderr", "status"];
const commandMsMax = 60_000;

/** Resolves with the text of each channel, or with the response that refused the upgrade. */
export function exec({ server, caData: ca, clientCertificateData: cert, clientKeyData: key }: ClientConfig, path: string): Promise<Fields> {
  const socket = new WebSocket(server.replace("https", "wss") + path, "v4.channel.k8s.io", { ca, cert, key });
  const timer = setTimeout(() => socket.terminate(), commandMsMax);
  const output: Record<string, string> = {};
  socket.on("message", (data: Buffer) => {
    const channel = channels[data[0] ?? 0] ?? "";
    if (data.length > 1) output[channel] = (output[channel] ?? "") + data.toString("utf8", 1);
  });
  return new Promise<Fields>((resolve, reject) => {
    socket.on(
      "unexpected-response",
      (_, response) => void text(response).then((body) => resolve({ code: response.statusCode, body }), reject),
    );
    socket
      .on("close", () => resolve({ ...output, stdout: output["stdout"]?.split("\n"), status: JSON.parse(output["status"] ?? "null") }))
      .on("error", reject);
  }).finally(() => {
    clearTimeout(timer);
    socket.terminate();
  });
}
