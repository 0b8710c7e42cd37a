// Parses large YAML bodies on a worker thread. Parsing takes about half a second per megabyte and cannot be divided into steps.
//
// Y1. At most one thread runs, and none while the server is idle.
// Y2. The main thread parses a large body only if it is plain JSON, or if the thread failed.
import { Worker } from "node:worker_threads";
import { parseExactJSON } from "@lenj/apimachinery/schema";
import { decodeText, readJSON, type YAMLDocument, YAMLError } from "@lenj/apimachinery/yaml";
import { KeyedLock, type Logger } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import type { YAMLParser } from "../core/codec.js";

/** Smaller bodies are parsed in a fraction of the time that a thread needs to start. */
const offloadedBytesMin = 32 * 1024;

/** `json` holds the documents. */
export type ThreadResult = { readonly json: string } | { readonly problem: string; readonly line: number | undefined };

export function createYAMLParser(logger: Logger): YAMLParser {
  const lock = new KeyedLock();
  return async (body, signal) => {
    if (body.length < offloadedBytesMin) return undefined;
    try {
      const document = readJSON(decodeText(body), true);
      if (document !== undefined) return [document];
    } catch (error) {
      if (error instanceof YAMLError) return error;
      throw error;
    }
    const result = await lock.run("", () => runThread(body, signal, logger));
    signal.throwIfAborted();
    if (result === undefined) return undefined;
    return "json" in result ? (parseExactJSON(result.json) as YAMLDocument[]) : new YAMLError(result.problem, result.line);
  };
}

function runThread(body: Uint8Array, signal: AbortSignal, logger: Logger): Promise<ThreadResult | undefined> {
  signal.throwIfAborted();
  // Without the modules that the process preloads.
  const worker = new Worker(programFile("apiserver/dist/bin/yaml-thread.js"), { workerData: body, execArgv: [], env: {} });
  const stop = (): void => void worker.terminate();
  signal.addEventListener("abort", stop);
  let result: ThreadResult | undefined;
  worker.on("message", (message: ThreadResult) => (result = message));
  worker.on("error", (error) => logger.debug("Cannot parse YAML on a worker thread", { error: error.name }));
  return new Promise((resolve) => {
    worker.on("exit", () => {
      signal.removeEventListener("abort", stop);
      resolve(result);
    });
  });
}
