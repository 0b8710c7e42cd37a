// What a lab runs for each of its processes.
import { isBundle, programFile, programOf } from "@lenj/base/programs";
import { nodeFlagsOf, type ProgramKind } from "../../topology/node-flags.js";

/** The file to run for a kind of process: store, apiserver, kubelet, … */
export function ownProgram(kind: string): string {
  if (kind === "fake-nodes") return programFile("fake-nodes/dist/main.js");
  if (kind === "balancer" || kind === "chaos-mesh") return programFile(`lab/dist/bin/${kind}.js`);
  return programOf(kind === "provisioner" ? "controller-manager" : kind);
}

/** What Node.js is given to run `file`, in which these components are. */
export function nodeArgs(kinds: readonly ProgramKind[], file: string): string[] {
  return [...nodeFlagsOf(kinds, !isBundle(file)), file];
}
