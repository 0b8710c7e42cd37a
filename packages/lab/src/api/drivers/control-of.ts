import type { Lab } from "../../state/drivers/lab-state.js";
import type { ControlClient } from "./control-client.js";

/** Who can say how a lab is and change it: its supervisor, or the engine whose containers it is made of. */
export async function controlOf(lab: Lab): Promise<ControlClient> {
  return new (await import("./control-client.js")).ControlClient(lab);
}
