// Checks that this host can run a lab. As root, installs the missing system packages.
import { isRoot, probeWorld } from "@lenj/lab/backends/namespaces/drivers/lab-namespaces";
import { installMissing, missingCommands } from "@lenj/lab/host/drivers/system-packages";
import { describeMissing, describeNamespaceProblem, describePlatformProblem, rootlessLimits } from "@lenj/lab/host/requirements";
import type { Progress } from "./follow-start.js";

/** Throws Error that lists everything that is missing. */
export async function checkHost(say: Progress): Promise<void> {
  const unsupported = describePlatformProblem(process.platform);
  if (unsupported !== undefined) throw new Error(unsupported);
  if (isRoot()) await installMissing(say);
  const missing = missingCommands();
  for (const optional of missing.filter(({ isOptional }) => isOptional)) say(`continuing anyway: ${describeMissing(optional)}`);
  const required = missing.filter(({ isOptional }) => !isOptional);
  if (required.length > 0) throw new Error(required.map(describeMissing).join("\n"));
  const namespaces = await probeWorld();
  if (!namespaces.ok) throw new Error(describeNamespaceProblem(isRoot(), namespaces.error));
  if (!isRoot()) say(rootlessLimits);
}
