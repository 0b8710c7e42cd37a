// The options with which a fault command selects pods.
import { type Command, InvalidArgumentError } from "commander";

export const podOptionsHeading = "Options for pods:";

export function addPodOptions(command: Command, hasPeers: boolean): void {
  command
    .optionsGroup('Options that select pods, with the target "pods":')
    .option("-l, --selector <labels>", "label selector (default: all running pods of the namespace)")
    .option("--pick <amount>", "one (default), all, a number, or a percentage such as 30%")
    .option("--where <command>", "only pods in which this command succeeds: shell text, or a JSON array", parseCommand)
    .option("--named-by <command>", "only the pod whose name or address this command prints in the pods", parseCommand)
    .option("--seed <number>", "make the pick repeatable", parseSeed);
  if (hasPeers)
    command.optionsGroup(podOptionsHeading).option("--from-selector <labels>", "use the other pods with these labels as the peers");
}

/** The two forms of a Dockerfile's CMD. */
function parseCommand(text: string): string[] {
  try {
    const words: unknown = JSON.parse(text);
    if (Array.isArray(words) && words.length > 0) return words.map(String);
  } catch {
    // Shell text.
  }
  return ["sh", "-c", text];
}

function parseSeed(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError("Must be a whole number.");
  return Number(text);
}
