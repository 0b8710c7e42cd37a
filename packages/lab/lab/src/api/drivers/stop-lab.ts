// Asks a lab's supervisor to shut down in order.
import { pollUntil, SystemClock } from "@lenj/base";
import { type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { LabDownError } from "../errors.js";

/** After this time, the caller kills whatever still runs. */
const orderlyStopMs = 20_000;

/** Resolves when the supervisor of a namespaces or process lab has exited, or has had its time. */
export async function stopInOrder(lab: Lab): Promise<void> {
  requestStop(lab).catch(() => {}); // A supervisor that hangs never responds.
  await untilExited(lab, orderlyStopMs);
}

export const untilExited = (lab: Lab, timeoutMs: number): Promise<unknown> =>
  pollUntil(() => readLabPid(lab) === undefined, { clock: new SystemClock(), timeoutMs });

export async function requestStop({ paths }: Lab): Promise<void> {
  const { LabChannel, supervisorMethods } = await import("./lab-channel.js");
  const channel = new LabChannel(paths);
  try {
    await channel.call(supervisorMethods.stop, {});
  } catch (error) {
    if (!(error instanceof LabDownError)) throw error;
  } finally {
    channel.close();
  }
}
