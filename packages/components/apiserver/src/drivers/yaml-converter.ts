// Converts large YAML bodies to JSON on a worker thread. Parsing takes about half a second per megabyte and cannot be divided into steps.
//
// Y1. At most one thread runs, and none while the server is idle.
// Y2. The thread reports no errors. What it does not convert is parsed on the main thread, which words the error or warning.
import { Worker } from "node:worker_threads";
import { KeyedLock, type Logger } from "@lenj/base";
import { asBytes, type Bytes } from "@lenj/base/bytes";
import { programFile } from "@lenj/base/programs";
import type { YAMLConverter } from "../core/codec.js";

/** Smaller bodies are parsed in a fraction of the time that a thread needs to start. */
const offloadedBytesMin = 32 * 1024;
const openingBrace = 0x7b;

export function createYAMLConverter(logger: Logger): YAMLConverter {
  const lock = new KeyedLock();
  return async (body, signal) => {
    if (body.length < offloadedBytesMin || body[0] === openingBrace) return undefined;
    const json = await lock.run("", () => runThread(body, signal, logger));
    signal.throwIfAborted();
    return json;
  };
}

function runThread(body: Uint8Array, signal: AbortSignal, logger: Logger): Promise<Bytes | undefined> {
  signal.throwIfAborted();
  // Without the modules that the process preloads.
  const worker = new Worker(programFile("apiserver/dist/bin/yaml-thread.js"), { workerData: body, execArgv: [], env: {} });
  const stop = (): void => void worker.terminate();
  signal.addEventListener("abort", stop);
  let json: Bytes | undefined;
  worker.on("message", (bytes: Uint8Array) => (json = asBytes(bytes)));
  worker.on("error", (error) => logger.debug("Cannot convert YAML on a worker thread", { error: error.name }));
  return new Promise((resolve) => {
    worker.on("exit", () => {
      signal.removeEventListener("abort", stop);
      resolve(json);
    });
  });
}
