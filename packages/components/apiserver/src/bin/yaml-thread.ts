// The worker thread of drivers/yaml-parser.ts: parses one text and exits.
import { parentPort, workerData } from "node:worker_threads";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";
import { parseYAMLDocuments, YAMLError } from "@lenj/apimachinery/yaml";
import type { ThreadResult } from "../drivers/yaml-parser.js";

function parse(body: Uint8Array): ThreadResult {
  try {
    return { json: stringifyExactJSON(parseYAMLDocuments(body, { exactIntegers: true })) };
  } catch (error) {
    if (!(error instanceof YAMLError)) throw error;
    return { problem: error.problem, line: error.line };
  }
}

parentPort?.postMessage(parse(workerData as Uint8Array));
