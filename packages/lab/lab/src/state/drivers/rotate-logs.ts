// Bounds the logs of a running lab. Processes keep their log open for appending, so it is copied and truncated, as logrotate's
// copytruncate does; a line that is written in between is lost.
import { copyFile, stat, truncate } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { isOwnLog, namesIn } from "./state-directory.js";

const bytesMaxDefault = 32 * 2 ** 20;
const intervalMs = 30_000;

/** A log above the limit replaces NAME.log.1. */
export async function rotateLogs(directory: string, bytesMax = bytesMaxDefault): Promise<void> {
  const rotate = async (file: string): Promise<void> => {
    if ((await stat(file)).size <= bytesMax) return;
    await copyFile(file, `${file}.1`);
    await truncate(file);
  };
  const names = namesIn(directory).filter((name) => name.endsWith(".log") && isOwnLog(name));
  // One that fails is tried again next time.
  await Promise.allSettled(names.map((name) => rotate(`${directory}/${name}`)));
}

/** Runs until the process exits, without keeping it alive. */
export async function keepLogsBounded(directory: string): Promise<never> {
  for (;;) {
    await rotateLogs(directory);
    await sleep(intervalMs, undefined, { ref: false });
  }
}
