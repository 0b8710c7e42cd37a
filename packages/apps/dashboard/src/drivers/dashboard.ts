// Serves the dashboard of whichever lab runs in a state directory.
//
// Owns: the server, and a session for each run of the lab.
import { pause, SystemClock } from "@lenj/base";
import { observeRun, openSession } from "./lab-session.js";
import { serveDashboard } from "./server.js";

const observeMs = 1_000;

/** Serves the dashboard until `use` resolves. Its argument is the URL with the token. Rejects if the lab is not running at first. */
export async function withDashboard(state: string, port: number, use: (url: string) => Promise<void>): Promise<void> {
  const first = await observeRun(state);
  let identity: string | undefined = first.identity;
  let session = await openSession(first);
  // The cleanup of an experiment may take long, and must not delay the next session.
  const closing = new Set<Promise<void>>();
  const close = (reason: Error): void => {
    identity = undefined;
    closing.add(session.close(reason));
  };
  const stop = new AbortController();
  const followRuns = async (onReplaced: () => void): Promise<void> => {
    for (const clock = new SystemClock(); !stop.signal.aborted; await pause(clock, observeMs, stop.signal)) {
      try {
        const run = await observeRun(state);
        if (run.identity === identity) continue;
        close(new Error("The lab was restarted"));
        session = await openSession(run);
        identity = run.identity;
        onReplaced();
      } catch (error) {
        close(error as Error);
      }
    }
  };
  try {
    await session.access.lab.status();
    const server = await serveDashboard(() => session.handlers, port);
    const following = followRuns(server.resetPages);
    try {
      await use(server.url);
    } finally {
      stop.abort();
      await following;
      await server.close();
    }
  } finally {
    close(new Error("The dashboard has stopped"));
    await Promise.all(closing);
  }
}
