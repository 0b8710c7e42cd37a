// The worker thread of drivers/yaml-converter.ts: converts one document and exits.
import { parentPort, workerData } from "node:worker_threads";
import { findDuplicateKeys, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { parseYAML } from "@lenj/apimachinery/yaml";

const { value, duplicates } = parseYAML(workerData as Uint8Array, { exactIntegers: true });
const json = stringifyExactJSON(value);
// Called for its limit on nesting, which is lower than YAML's.
findDuplicateKeys(json);
if (duplicates.length === 0 && json.startsWith("{")) parentPort?.postMessage(Buffer.from(json));
