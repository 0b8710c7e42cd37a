// Commands that help other programs to use the lab: kubectl, etcdctl, runtimes, test suites, shells.
import { fileURLToPath } from "node:url";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addImageCommands } from "./image.js";

export function addTools(program: Command, context: ProgramContext): void {
  program
    .command("env")
    .description('print export lines for kubectl and etcdctl: eval "$(lenj env)"')
    .action(async () => {
      const { formatEnvironment } = await import("../actions/kubectl.js");
      process.stdout.write(formatEnvironment({ state: context.state() }));
    });

  program
    .command("examples [folder]")
    .description("put the manual's manifests, experiments and clients into a folder (default: examples)")
    .action(async (folder = "examples") => {
      const { copyExamples } = await import("../actions/examples.js");
      copyExamples(folder);
    });

  addImageCommands(program, context);

  program
    .command("kubectl [args...]")
    .description("run kubectl against the lab")
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (args: string[]) => {
      const { kubectl } = await import("../actions/kubectl.js");
      process.exitCode = await kubectl(args, { state: context.state() });
    });

  const envtest = program.command("envtest").description("a control plane for tests that use controller-runtime's envtest");
  envtest
    .command("path")
    .description("print the folder of its commands: export KUBEBUILDER_ASSETS=$(lenj envtest path)")
    .action(() => {
      process.stdout.write(`${fileURLToPath(new URL("../../../envtest/assets", import.meta.url))}\n`);
    });

  program
    .command("store [args...]")
    .description(
      "work with stores and their snapshots: lenj store snapshot save|status|restore, lenj store restore, lenj store endpoint status, lenj store member ...",
    )
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (args: string[]) => {
      const { store } = await import("../actions/store.js");
      process.exitCode = await store(args.length === 0 ? ["--help"] : args, { state: context.state() });
    });

  const kubeconfig = program.command("kubeconfig").description("the lab in your own kubeconfig");
  kubeconfig
    .command("merge")
    .description("add the lab as a context, until `lenj kubeconfig remove` or `lenj down --purge`")
    .option("--file <file>", "kubeconfig to change (default: ~/.kube/config)")
    .option("--no-switch", "leave the current context as it is")
    .action(async (options: { file?: string; switch: boolean }) => {
      const { mergeIntoKubeconfig } = await import("../actions/kubeconfig.js");
      mergeIntoKubeconfig({ state: context.state(), ...options });
    });
  kubeconfig
    .command("remove")
    .description("take it out again")
    .action(async () => {
      const { removeFromKubeconfig } = await import("../actions/kubeconfig.js");
      removeFromKubeconfig({ state: context.state() });
    });

  program
    .command("completion <shell>")
    .description('print what makes Tab complete commands and names: eval "$(lenj completion bash)"; also zsh and fish')
    .action(async (shell: string) => {
      const { formatCompletion } = await import("../completion.js");
      process.stdout.write(formatCompletion(shell));
    });
  program
    .command("complete [words...]", { hidden: true })
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (words: string[]) => {
      const { completeWords } = await import("../actions/complete.js");
      process.stdout.write(completeWords(program, words, context));
    });
}
