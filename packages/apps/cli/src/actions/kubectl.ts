// `lenj kubectl`: runs kubectl with the lab's kubeconfig, or with the user's if its current context selects a namespace of this lab.
import { checkOwnPort, kubeconfigVariableOf, readOwnLab, resolveKubectl } from "@lenj/lab/drivers";
import { hasUsersNamespace } from "../drivers/current-namespace.js";
import { runInForeground } from "../drivers/foreground.js";

const callVariable = "LENJ_KUBECTL_CALL";

interface Call {
  readonly args: readonly string[];
  readonly programs: readonly string[];
}

/** A `kubectl` that has passed its arguments back to `lenj kubectl` would do so for ever. */
function findWrappers(args: readonly string[]): readonly string[] {
  const outer = JSON.parse(process.env[callVariable] ?? "null") as Call | null;
  return outer?.args.every((arg) => args.includes(arg)) ? outer.programs : [];
}

/** Resolves with kubectl's exit code. */
export async function kubectl(args: readonly string[], options: { state: string }): Promise<number> {
  const lab = readOwnLab(options.state);
  const { paths } = lab;
  const isOffline = ["config", "completion", "kustomize"].includes(args[0] ?? "") || args.some((arg) => /^--(client|help)$/.test(arg));
  if (!isOffline) await checkOwnPort(lab, lab.config.ports.apiserver);
  const namesOwnContext = / --context[= ]lenj /.test(` ${args.join(" ")} `);
  const env =
    !namesOwnContext && hasUsersNamespace(paths.state) ? process.env : { ...process.env, KUBECONFIG: kubeconfigVariableOf(paths) };
  const wrappers = findWrappers(args);
  const program = await resolveKubectl(paths.state, wrappers);
  // A variable holds less than a command line.
  const call: Call = { args: args.filter(({ length }) => length < 1_000).slice(0, 20), programs: [...wrappers, program] };
  return runInForeground([program, ...args], { ...env, [callVariable]: JSON.stringify(call) });
}
