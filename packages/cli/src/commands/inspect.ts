// Commands that show what happens in a lab, and why.
import { importBundled } from "@lenj/base/programs";
import type { Command } from "commander";
import { parseCount } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addLook(program: Command, context: ProgramContext): void {
  program
    .command("status")
    .description("show processes, store roles and nodes")
    .option("-o, --output <form>", "text or json", "text")
    .option("-w, --watch", "go on showing it until Ctrl-C", false)
    .action(async (options: { output: string; watch: boolean }) => {
      const { status } = await import("../actions/status.js");
      await status({ state: context.state(), ...options });
    });

  program
    .command("dashboard")
    .description("show the lab in the browser: stores, nodes, pods, what flows between them, and buttons to break things")
    .option("--port <port>", "port on 127.0.0.1 (default: a free one)", parseCount)
    .action(async (options: { port?: number }) => {
      const { dashboard } = await import("../actions/dashboard.js");
      await dashboard({ state: context.state(), ...options });
    });

  program
    .command("experiment")
    .description("faults, load and what must hold, from a file to a verdict")
    .command("run <file>")
    .description("run an experiment on the lab; exit code 0: PASSED, 1: FAILED or an error, 2: INCONCLUSIVE")
    .option("--seed <number>", "draws random faults and targets; the same number, the same choices", parseCount)
    .option(
      "--report <file>",
      "write a report: .html, .json, .xml (JUnit) or .txt; may be repeated",
      (file: string, all: string[]) => [...all, file],
      [],
    )
    .action(async (file: string, options: { seed?: number; report: string[] }) => {
      const { runExperimentFile } = await import("../actions/experiment.js");
      process.exitCode = await runExperimentFile(file, { state: context.state(), ...options });
    });

  program
    .command("events")
    .description("show what happened to the lab: faults that you made, and how processes ended and started")
    .option("-f, --follow", "go on as more happens", false)
    .option("--tail <lines>", "last lines to show; -1 for all", "-1")
    .action(async (options: { follow: boolean; tail: string }) => {
      const { events } = await import("../actions/logs.js");
      await events({ state: context.state(), ...options });
    });

  program
    .command("logs <process>")
    .description("show what a process wrote (supervisor, store-1, node-1/kubelet, ...)")
    .option("-f, --follow", "go on as it writes more", false)
    .option("--tail <lines>", "last lines to show; -1 for all", "-1")
    .action(async (name: string, options: { follow: boolean; tail: string }) => {
      const { logs } = await import("../actions/logs.js");
      await logs(name, { state: context.state(), ...options });
    });

  program
    .command("why <object>")
    .description("say why something is as it is: pod/NAME, deployment/NAME, pvc/NAME, service/NAME, ingress/NAME, node/NAME, ...")
    .option("-n, --namespace <name>", "its namespace", "default")
    .action(async (about: string, options: { namespace: string }) => {
      const { why } = await importBundled("cli/dist/actions/why.js", () => import("../actions/why.js"));
      await why(about, { state: context.state(), ...options });
    });

  program
    .command("place <files...>")
    .description("say where new pods would go in a cluster that is only files: kubectl get nodes,pods -A -o yaml, and manifests")
    .action(async (files: string[]) => {
      const { place } = await import("../actions/place.js");
      place(files);
    });
}
