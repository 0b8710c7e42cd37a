import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addKubeconfig(program: Command, context: ProgramContext): void {
  const kubeconfig = program.command("kubeconfig").description("add the lab to your kubeconfig, or remove it");
  kubeconfig
    .command("merge")
    .description("add the lab as a context, until `lenj kubeconfig remove` or `lenj down --purge`")
    .option("--file <file>", "kubeconfig to change (default: ~/.kube/config)")
    .option("--no-switch", "do not change the current context")
    .action(async (options: { file?: string; switch: boolean }) =>
      (await import("../actions/kubeconfig.js")).mergeIntoKubeconfig({ state: context.state(), ...options }),
    );
  kubeconfig
    .command("remove")
    .description("remove the lab's context, cluster and user, and restore the previous context")
    .action(async () => (await import("../actions/kubeconfig.js")).removeFromKubeconfig({ state: context.state() }));
}
