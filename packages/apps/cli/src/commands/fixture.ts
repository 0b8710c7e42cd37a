import { type Command, Option } from "commander";

export function addFixture(program: Command): void {
  program
    .command("fixture")
    .summary("run a temporary lab for a test process")
    .description(
      "Start a lab in a temporary directory and print one line of JSON with `state`, `kubeconfig` and `labApi`. Remove the lab when " +
        "standard input ends or has data, so that the lab does not outlive a killed test. The SDKs use this command.\n\n" +
        "If $LENJ_TEST_STATE names the state directory of a running lab, print that lab instead and leave it running.",
    )
    .argument("[flags...]", "flags of `lenj up`, after --")
    .addOption(new Option("--detached").hideHelp())
    .action(async (flags: string[], { detached }: { detached?: true }) => {
      const { keepFixture, runFixture } = await import("../actions/fixture.js");
      await (detached ? keepFixture(flags) : runFixture(flags));
    });
}
