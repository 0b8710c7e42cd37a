import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addEnv(program: Command, context: ProgramContext): void {
  program
    .command("env")
    .summary("print environment variables for kubectl, etcdctl and gRPC clients")
    .description(
      'Print export statements for KUBECONFIG, ETCDCTL_*, LENJ_GRPC, LENJ_LAB_GRPC, LENJ_CACERT, LENJ_CERT and LENJ_KEY. Usage: eval "$(lenj env)"',
    )
    .action(async () => {
      const { formatEnvironment } = await import("../actions/env.js");
      process.stdout.write(formatEnvironment({ state: context.state() }));
    });
}
