// The CRI's gRPC server on its unix socket.
//
// C1. A stale socket left by a killed process is replaced; one that accepts connections is not.
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, rmSync, statSync } from "node:fs";
import { connect, createServer } from "node:net";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isConnecting } from "@lenj/base";
import { createServerDriver, type RpcService } from "@lenj/grpc";
import { ImageServiceService, RuntimeServiceService } from "@lenj/proto/cri";
import type { Runtime } from "../runtime.js";
import type { StreamingServer } from "../streaming/streaming-server.js";
import { encodeContainerList, encodeEvent, encodeSandboxList } from "./encoding.js";
import { statusOf } from "./handlers.js";
import { createImageService } from "./image-service.js";
import { createRuntimeService } from "./runtime-service.js";

/** An ExecSync response can contain two streams of 16 MiB. */
const messageBytesMax = 64 * 1024 * 1024;
const drainMsMax = 2_000;

const runtimeService = {
  ...RuntimeServiceService,
  getContainerEvents: { ...RuntimeServiceService.getContainerEvents, responseSerialize: encodeEvent },
  listPodSandbox: { ...RuntimeServiceService.listPodSandbox, responseSerialize: encodeSandboxList },
  listContainers: { ...RuntimeServiceService.listContainers, responseSerialize: encodeContainerList },
};

/** Serves on `path` and resolves with the function that stops the server. Rejects if another runtime listens there. */
export async function serveCRI(path: string, runtime: Runtime, streaming: StreamingServer): Promise<() => Promise<void>> {
  mkdirSync(dirname(path), { recursive: true });
  if (existsSync(path)) {
    if (!statSync(path).isSocket()) throw new Error(`Cannot listen on ${path}: the file exists and is not a socket`);
    if (await isConnecting(connect(path))) throw new Error(`listen unix ${path}: bind: address already in use`);
    rmSync(path, { force: true });
  }
  const rpc = createServerDriver({ receiveBytesMax: messageBytesMax, toStatus: statusOf });
  rpc.addService(runtimeService as RpcService, createRuntimeService(runtime, streaming));
  rpc.addService(ImageServiceService as RpcService, createImageService(runtime));
  const server = createServer((socket) => rpc.accept(socket, { address: path, commonName: undefined }));
  await once(server.listen(path), "listening");
  chmodSync(path, 0o660);
  return async () => {
    const closed = new Promise((resolve) => server.close(resolve));
    // Event streams and slow calls do not keep a stopping runtime.
    await Promise.race([rpc.drain(), sleep(drainMsMax, undefined, { ref: false })]);
    await rpc.close();
    await closed;
  };
}
