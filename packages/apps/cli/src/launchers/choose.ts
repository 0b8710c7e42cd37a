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

/** The best backend that runs containers on this host. Says what the host lacks. */
export async function findContainerBackend(say: Progress): Promise<{ backend: Backend } | { problem: string }> {
  const problemOf = async (backend: Backend): Promise<string | undefined> =>
    (await launcherOf(backend)).checkHost(say).then(
      () => undefined,
      (error: Error) => error.message,
    );
  const problem = await problemOf("namespaces");
  if (problem === undefined) return { backend: "namespaces" };
  if ((await problemOf("compose")) !== undefined) return { problem };
  // The second line is a fix, which may be to use Compose.
  say(problem.split("\n")[0] ?? "");
  say("using the compose backend; `lenj doctor` shows what the namespaces backend needs");
  return { backend: "compose" };
}
