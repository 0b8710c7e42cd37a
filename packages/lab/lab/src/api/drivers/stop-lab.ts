// Asks a lab's supervisor to shut down in order.
import { once } from "node:events";
import { request } from "node:http";
import type { Lab } from "../../state/drivers/lab-state.js";
import { formerSocketOf } from "../../topology/config.js";
import { LabDownError } from "../errors.js";
import { isListening } from "./connect.js";

export async function requestStop({ paths }: Lab): Promise<void> {
  const socketPath = formerSocketOf(paths);
  if (await isListening(socketPath)) {
    const call = request({ socketPath, method: "POST", path: "/stop", agent: false });
    await once(call.end(), "response");
    call.on("error", () => {}).destroy();
    return;
  }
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
