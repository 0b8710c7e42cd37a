// A kubelet's HTTPS port without containers: a command prints its input and exits with 3, and a plain followed log breaks off.
import { once } from "node:events";
import { createServer, type Server } from "node:https";
import { acceptCommand, exitStatus, servePortForward } from "@lenj/streaming";

const time = "2026-01-01T00:00:00Z";
const usage = { cpu: { time, usageNanoCores: 1e7 }, memory: { time, workingSetBytes: 2 ** 20 } };

/** `urls` receives the URL of each request. `podRef` gives the pod whose usage it reports. */
export async function startKubelet(tls: { cert: string; key: string }, urls: string[], podRef: () => object): Promise<Server> {
  const kubelet = createServer(tls, ({ url = "" }, response) => {
    urls.push(url);
    if (url.endsWith("?follow=true")) return void response.write("last line\n", () => response.destroy());
    const summary = { node: usage, pods: [{ podRef: podRef(), containers: [{ name: "c", ...usage }] }] };
    response.end(url === "/stats/summary" ? JSON.stringify(summary) : `log of ${url}\n`);
  });
  kubelet.on("upgrade", (request, socket, head) => {
    const { url = "" } = request;
    urls.push(url);
    // A client may leave at any time.
    socket.on("error", () => {});
    const upgrade = { request, socket, head };
    if (url.startsWith("/portForward/"))
      return void servePortForward(upgrade, [], async (port, stream) => {
        if (port === 81) throw new Error("connection refused");
        for await (const bytes of stream as AsyncIterable<Buffer>) stream.write(`${port}: ${bytes.toString()}`);
      });
    void acceptCommand(upgrade, { stdin: true, stdout: true, stderr: true, tty: false }).then(async (streams) => {
      if (streams === undefined) return;
      streams.stderr?.write("to stderr");
      for await (const bytes of streams.stdin as AsyncIterable<Buffer>) streams.stdout?.write(bytes);
      await streams.finish(exitStatus(3));
    });
  });
  await once(kubelet.listen(0, "127.0.0.1"), "listening");
  return kubelet;
}
