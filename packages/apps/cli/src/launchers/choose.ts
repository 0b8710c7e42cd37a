// Which backend runs a lab.
import type { Progress } from "../drivers/follow-start.js";
import type { Backend } from "../up-options.js";
import type { Launcher } from "./launcher.js";

const launchers: Readonly<Record<Backend, () => Promise<{ launcher: Launcher }>>> = {
  namespaces: () => import("./namespaces.js"),
  process: () => import("./process.js"),
  compose: () => import("./compose.js"),
};

export const launcherOf = async (backend: Backend): Promise<Launcher> => (await launchers[backend]()).launcher;

/**
 * Starts a new lab on the best backend that works: namespaces, then Compose, then processes. Says what the host lacks.
 * `undo` removes whatever a failed start has left.
 */
export async function startOnBestBackend<T>(start: (backend: Backend) => Promise<T>, undo: () => Promise<void>, say: Progress): Promise<T> {
  const problemOf = async (backend: Backend): Promise<string | undefined> =>
    (await launcherOf(backend)).checkHost(say).then(
      () => undefined,
      (error: Error) => error.message,
    );
  const problem = await problemOf("namespaces");
  if (problem === undefined) return start("namespaces");
  const hasDocker = (await problemOf("compose")) === undefined;
  // The fix that the host check suggests may be the one that follows here.
  for (const line of problem.split("\n")) if (!(hasDocker && line.includes("install Docker"))) say(line);
  if (!hasDocker) return start("process");
  try {
    say("using the compose backend");
    return await start("compose");
  } catch (error) {
    say((error as Error).message);
    await undo();
    return start("process");
  }
}
