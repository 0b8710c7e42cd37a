import type { Command } from "commander";

export function addExamples(program: Command): void {
  program
    .command("examples")
    .description("copy the example manifests, experiments and clients to a directory")
    .argument("[directory]", "destination; existing files are not overwritten", "examples")
    .action(async (directory: string) => (await import("../actions/examples.js")).copyExamples(directory));
}
