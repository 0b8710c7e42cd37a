// Planted: the gateway never replaces an HTTP/2 session that has worked once, even after its peer is gone.
import http2 from "node:http2";
import { back, broken, isBack, port, serve } from "./lib.mjs";

const target = new URL(back);
target.port = String(Number(target.port) + 1);
let channel;

function askBack() {
  const used = (channel ??= { session: http2.connect(target).on("error", () => null), worked: false });
  return new Promise((resolve, reject) => {
    const stream = used.session.request({ ":path": "/" }, { signal: AbortSignal.timeout(1500) });
    stream
      .on("response", () => resolve((used.worked = true)))
      .on("error", reject)
      .resume();
    stream.on("close", () => reject(new Error("closed")));
  }).catch(() => {
    if (broken && used.worked) return false;
    used.session.destroy();
    if (channel === used) channel = undefined;
    return false;
  });
}

// Answers with a gRPC HealthCheckResponse: 1 is SERVING, 2 is NOT_SERVING.
async function health(stream) {
  const serving = isBack || (await askBack());
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(Buffer.from([0, 0, 0, 0, 2, 8, serving ? 1 : 2]));
}
http2
  .createServer()
  .on("stream", (stream) => {
    stream.on("error", () => null).resume();
    health(stream).catch(() => stream.destroy());
  })
  .listen(port + 1, process.env.BIND, () => serve({}));
