// `lenj kubectl`: runs kubectl with the lab's kubeconfig, or with the user's if its current context selects a namespace of this lab.
import { checkOwnPort, kubeconfigVariableOf, readOwnLab, resolveKubectl } from "@lenj/lab/drivers";
import { hasUsersNamespace } from "../drivers/current-namespace.js";
import { runInForeground } from "../drivers/foreground.js";

/** Resolves with kubectl's exit code. */
export async function kubectl(args: readonly string[], options: { state: string }): Promise<number> {
  const lab = readOwnLab(options.state);
  const { paths } = lab;
  const isOffline = ["config", "completion", "kustomize"].includes(args[0] ?? "") || args.some((arg) => /^--(client|help)$/.test(arg));
  if (!isOffline) await checkOwnPort(lab, lab.config.ports.apiserver);
  const namesOwnContext = / --context[= ]lenj /.test(` ${args.join(" ")} `);
  const env =
    !namesOwnContext && hasUsersNamespace(paths.state) ? process.env : { ...process.env, KUBECONFIG: kubeconfigVariableOf(paths) };
  return runInForeground([await resolveKubectl(paths.state), ...args], env);
}
