// For `node --import`: the module at the URL LENJ_REPLACED is loaded from the file LENJ_REPLACEMENT.
import { readFileSync } from "node:fs";
import { type LoadHook, register } from "node:module";
import { isMainThread } from "node:worker_threads";

if (isMainThread) register(import.meta.url);

export const load: LoadHook = (url, context, next) =>
  url === process.env["LENJ_REPLACED"]
    ? { format: "module", source: readFileSync(process.env["LENJ_REPLACEMENT"] ?? "", "utf8"), shortCircuit: true }
    : next(url, context);
