import type { Lab } from "../../state/drivers/lab-state.js";
import type { ControlClient } from "./control-client.js";

/** Who can say how a lab is and change it: its supervisor, or the engine whose containers it is made of. */
export async function controlOf(lab: Lab): Promise<ControlClient> {
  if (lab.config.containers === undefined) return new (await import("./control-client.js")).ControlClient(lab);
  return new (await import("../../backends/compose/drivers/container-control.js")).ContainerControl(lab);
}

/** Throws Error for a lab whose processes `lenj` does not start. */
export function refuseContainers({ config, paths }: Lab, instead: string): void {
  if (config.containers !== undefined) throw new Error(`The lab in ${paths.state} is made of containers: use \`${instead}\``);
}
