// `lenj kubectl`: runs kubectl with the lab's kubeconfig.
import { resolveKubectl } from "@lenj/lab/host/drivers/kubectl-binary";
import { kubeconfigVariableOf, readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import { runInForeground } from "../drivers/foreground.js";

/** Resolves with kubectl's exit code. */
export async function kubectl(args: readonly string[], options: { state: string }): Promise<number> {
  const { paths } = readOwnLab(options.state);
  return runInForeground([await resolveKubectl(paths.state), ...args], { ...process.env, KUBECONFIG: kubeconfigVariableOf(paths) });
}
