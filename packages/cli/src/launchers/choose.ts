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

/** Checks the host for the required backend. Without one, falls back from namespaces to the process backend, and says why. */
export async function chooseBackend(required: Backend | undefined, say: Progress): Promise<Backend> {
  const preferred = required ?? "namespaces";
  try {
    await (await launcherOf(preferred)).checkHost(say);
    return preferred;
  } catch (error) {
    if (required !== undefined) throw error;
    const lines = `Using the process backend, whose pods run no containers. ${(error as Error).message}`.split("\n");
    for (const line of lines) say(line);
    return chooseBackend("process", say);
  }
}
