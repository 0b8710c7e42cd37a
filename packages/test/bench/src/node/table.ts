// `npm run bench:node`: pods on our node, with our container runtime and with containerd.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { intFlag } from "@lenj/component-base";
import { nodeSandboxScript, removeNodeSandboxCgroups } from "@lenj/kubelet/testing";
import { note } from "../aims.js";
import { namesFlag, readFlags } from "../read-flags.js";
import { printColumns } from "../rows.js";
import { onInterrupt } from "../scratch.js";
import { median } from "../store/load.js";
import type { NodeResult, NodeSettings } from "./inside.js";

const sides = ["lenj", "containerd"];
const flags = {
  sides: namesFlag("Container runtimes (default: all that are installed)", sides, []),
  pods: intFlag("Number of pods that are created and deleted at once", 100),
  containers: intFlag("Containers per pod; Lenj's runtime is also measured with one more", 1),
  rounds: intFlag("Number of measurements", 3),
} as const;

export async function benchNode(argv: readonly string[]): Promise<void> {
  const values = readFlags("node", flags, argv);
  if (process.getuid?.() !== 0) throw new Error("pods need root");
  const here = spawnSync("containerd", ["--version"]).status === 0 ? sides : ["lenj"];
  console.log(`${values.pods} pods of a tiny image on one node, ${cpus().length} CPUs (${cpus()[0]?.model}); medians of ${values.rounds}.`);
  console.log("CPU time (ms) and memory (KB) are per pod. The api-server, the store and this benchmark run on the same host.\n");
  printColumns("", ["Ready s", "gone s", "runtime ms", "kubelet ms", "other ms", "memory KB"]);
  for (const side of values.sides.length > 0 ? values.sides : here) {
    const results = await measureSide(side, values);
    printSide(side, values.pods, results);
    if (side === "lenj") printOneMore(results, await measureSide(side, { ...values, containers: values.containers + 1 }));
  }
}

/** What a container costs without the pod around it. */
function printOneMore(fewer: readonly NodeResult[], more: readonly NodeResult[]): void {
  const added = (key: keyof NodeResult): number => median(more.map((result) => result[key])) - median(fewer.map((result) => result[key]));
  note("CPU time of runtime and kubelet for one more container, on lenj", {
    ours: added("runtimeMs") + added("kubeletMs"),
    unit: "ms",
  });
  printRow("+ container", added);
}

function printRow(name: string, of: (key: keyof NodeResult) => number): void {
  const figures = [of("readySeconds"), of("goneSeconds"), of("runtimeMs"), of("kubeletMs"), of("otherMs"), of("podBytes") / 1_024];
  printColumns(name, figures);
}

function printSide(side: string, pods: number, results: readonly NodeResult[]): void {
  const of = (key: keyof NodeResult): number => median(results.map((result) => result[key]));
  note(`${pods} pods Ready, on ${side}`, { ours: of("readySeconds"), unit: "s" });
  note(`${pods} pods gone, on ${side}`, { ours: of("goneSeconds"), unit: "s" });
  note(`CPU time of the runtime for a pod, on ${side}`, { ours: of("runtimeMs"), unit: "ms" });
  note(`CPU time of runtime and kubelet for a pod, on ${side}`, { ours: of("runtimeMs") + of("kubeletMs"), unit: "ms" });
  printRow(side, of);
}

/** In a sandbox of its own, with which everything ends. */
async function measureSide(side: string, settings: NodeSettings): Promise<NodeResult[]> {
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const name = folder.split("/").at(-1) as string;
  const program = fileURLToPath(new URL("./inside.js", import.meta.url));
  const command = [process.execPath, program, folder, side, JSON.stringify(settings)];
  const sandbox = spawn("sh", ["-c", nodeSandboxScript, "sh", name, ...command], { stdio: ["ignore", "pipe", "inherit"] });
  const kill = (): boolean => sandbox.kill("SIGKILL");
  // The rest of what ends here waits for its end.
  const stopListening = onInterrupt(kill);
  const exited = once(sandbox, "exit");
  try {
    const results: NodeResult[] = [];
    for await (const line of createInterface(sandbox.stdout)) results.push(JSON.parse(line) as NodeResult);
    const [code] = await exited;
    if (code !== 0) throw new Error(`the node with ${side} was killed or failed`);
    return results;
  } finally {
    kill();
    await exited;
    stopListening();
    await removeNodeSandboxCgroups(name);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
  }
}
