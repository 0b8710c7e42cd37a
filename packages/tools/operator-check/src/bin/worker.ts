// A worker process of a campaign. It executes the runs that it is sent, and exits when its channel to the campaign closes.
import { setMaxListeners } from "node:events";
import { rmSync } from "node:fs";
import { executeRun, type RunRequest } from "../drivers/execute-run.js";
import { PortConflictError } from "../drivers/operator.js";
import { ReferenceFailure } from "../drivers/reference-run.js";
import type { FromWorker, ToWorker, WorkerReply } from "../drivers/workers.js";

/** The time for a run to clean up its cluster. */
const closeMsMax = 120_000;
const [directory = ""] = process.argv.slice(2);
const stopped = new AbortController();
setMaxListeners(0, stopped.signal);
/** Testbeds cache their setup by the identity of the check. */
let check: RunRequest["check"] | undefined;
let running: Promise<unknown> = Promise.resolve();

function stop(): void {
  stopped.abort();
  setTimeout(() => process.exit(), closeMsMax);
  void running.then(() => process.exit());
}

if (process.send === undefined) throw new Error("Only `lenj check-operator` starts this program.");
process.on("message", ({ id, request }: ToWorker) => {
  const send = (reply: FromWorker["reply"]): unknown => process.send?.({ id, reply } satisfies FromWorker, () => {});
  check ??= request.check;
  const startMs = performance.now();
  let isWaiting = false;
  const onLongWait = (): void => {
    if (!isWaiting) send("waiting");
    isWaiting = true;
  };
  const run = executeRun({ ...request, check }, directory, stopped.signal, onLongWait)
    .then(
      (trace): WorkerReply => ({ trace }),
      (error: Error): WorkerReply => ({
        error: error.message,
        isPortConflict: error instanceof PortConflictError,
        ...(error instanceof ReferenceFailure && error.circumstances),
      }),
    )
    .then((reply) => send({ ...reply, durationMs: Math.round(performance.now() - startMs) }));
  running = running.then(() => run);
});
process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
process.on("disconnect", stop).on("SIGTERM", stop);
if (!process.connected) stop();
