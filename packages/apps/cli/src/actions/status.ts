// `lenj status`: what runs, who leads, which nodes are Ready.
import { connectLab, withHostPids } from "@lenj/lab/api/drivers/connect";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import { readStatusWithReconciles } from "@lenj/lab/status/failing-reconciles";
import { type StatusOptions, showStatus } from "@lenj/lab-commands/status";
import type { ProgramContext } from "../commands/context.js";

export async function status(context: ProgramContext, options: StatusOptions): Promise<void> {
  const lab = readLab(context.state());
  const client = await connectLab(lab);
  await showStatus(context, async () => withHostPids(lab, await readStatusWithReconciles(client)), options);
}
