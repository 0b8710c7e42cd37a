// Asks a lab's supervisor to shut down in order.
import type { Lab } from "../../state/drivers/lab-state.js";
import { LabDownError } from "../errors.js";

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
