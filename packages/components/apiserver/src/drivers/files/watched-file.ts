// A configuration file that may change while the process runs.
import { statSync } from "node:fs";
import { attempt, type Logger } from "@lenj/base";
import type { ReportLoad } from "../configuration-metrics.js";
import { readTextFile } from "./text-file.js";

export const checkEveryMs = 1_000;
const retryMs = 60_000;

/** Calls `apply` with the file's text after each change. A failure is logged and tried again later, and the former text stays in force. */
export function watchFile(file: string, apply: (text: string) => unknown, logger: Logger, report?: ReportLoad): () => void {
  let seen = fingerprint(file);
  let retryAtMs = Number.POSITIVE_INFINITY;
  let isApplying = false;
  const check = async (): Promise<void> => {
    const now = fingerprint(file);
    if (isApplying || (now === seen && performance.now() < retryAtMs)) return;
    seen = now;
    isApplying = true;
    try {
      const text = readTextFile(file) ?? "";
      await apply(text);
      retryAtMs = Number.POSITIVE_INFINITY;
      report?.(text);
      logger.info("Reloaded the configuration", { file });
    } catch (error) {
      retryAtMs = performance.now() + retryMs;
      report?.(undefined);
      logger.error("Cannot use the changed configuration, keeping the previous one", { file, error });
    }
    isApplying = false;
  };
  const timer = setInterval(() => void check(), checkEveryMs).unref();
  return () => clearInterval(timer);
}

function fingerprint(file: string): string {
  const status = attempt(() => statSync(file));
  return status === undefined ? "" : `${status.ino}:${status.mtimeMs}:${status.size}`;
}
