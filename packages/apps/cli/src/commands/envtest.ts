import { resolve } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import type { Command } from "commander";

export function addEnvtest(program: Command): void {
  program
    .command("envtest")
    .description("provide a control plane for controller-runtime's envtest")
    .command("path")
    .summary("print the directory of the envtest binaries")
    .description(
      "Print the directory of the etcd, kube-apiserver and kubectl for envtest. Usage: export KUBEBUILDER_ASSETS=$(lenj envtest path)\n\n" +
        "Set LENJ_ENVTEST_CONTROLLERS=true to also run the built-in controllers, such as garbage collection.",
    )
    .action(() => void process.stdout.write(`${resolve(lenjPath("dist/envtest"))}\n`));
}
