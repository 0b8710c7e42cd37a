import { importBundled } from "@lenj/base/programs";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addWhy(program: Command, context: ProgramContext): void {
  program
    .command("why")
    .summary("explain the state of an object, such as a pod that is not Ready")
    .description("Explain the state of an object as a chain of causes, down to the responsible process and its log line.")
    .argument("<object>", "KIND/NAME, such as pod/web-0, deployment/web, pvc/data, service/web, ingress/web, httproute/web or node/node-1")
    .option("-n, --namespace <name>", "namespace of the object", "default")
    .action(async (about: string, options: { namespace: string }) => {
      const { why } = await importBundled("cli/dist/actions/why.js", () => import("../actions/why.js"));
      await why(about, { state: context.state(), ...options });
    });
}
