// `lenj status`: what runs, who leads, which nodes are Ready.

import { readStatusWithReconciles } from "@lenj/lab";
import { connectLab, readLab, withHostPids } from "@lenj/lab/drivers";
import { type StatusOptions, showStatus } from "@lenj/lab-commands/status";
import type { ProgramContext } from "../commands/context.js";

export async function status(context: ProgramContext, options: StatusOptions): Promise<void> {
  const lab = readLab(context.state());
  const client = await connectLab(lab);
  await showStatus(context, async () => withHostPids(lab, await readStatusWithReconciles(client)), options);
}
