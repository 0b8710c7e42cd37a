import type { Command } from "commander";

export function addPlace(program: Command): void {
  program
    .command("place")
    .summary("show where the scheduler would place pods, from files alone")
    .description(
      "Show where the scheduler would place pending pods, and those that Deployments, StatefulSets, Jobs and DaemonSets still lack. Needs no running cluster.",
    )
    .argument("<files...>", "output of `kubectl get nodes,pods -A -o yaml`, and your manifests; - reads standard input")
    .action(async (files: string[]) => (await import("../actions/place.js")).place(files));
}
