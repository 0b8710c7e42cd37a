// The snapshot commands of etcdctl and etcdutl. The playground's files hold only text, so a snapshot is in base64.
import { decodeBase64, encodeBase64 } from "@lenj/base/bytes";
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { formatStatus, type OutputForm, outputForms } from "@lenj/store/print-status";
import { backupStatus } from "@lenj/virtual-lab/backup";
import { readFile } from "./lenj-inspection.js";
import type { Program, Subcommand } from "./program.js";

/** Also creates the directory, because the playground lacks those that every host has, such as /opt. */
export function writeSnapshot({ files, cwd, stdout }: Process, file: string, snapshot: Uint8Array): void {
  const path = resolvePath(cwd, file);
  files.createDirectory(resolvePath(path, ".."));
  files.write(path, encodeBase64(snapshot));
  stdout(`Snapshot saved at ${file}\n`);
}

export const oneOf =
  (...choices: string[]) =>
  (text: string): string => {
    if (!choices.includes(text)) throw new Error(`Must be ${choices.join(" or ")}.`);
    return text;
  };

export const snapshotStatus = {
  name: "snapshot status",
  description: "show a snapshot's hash, revision, number of keys and size",
  arguments: [{ usage: "<file>" }],
  options: [{ usage: "-w, --write-out <format>", help: outputForms.join(", "), parse: oneOf(...outputForms) }],
  run: async (context: Process, [file]: [string], { writeOut = "simple" }: { writeOut?: OutputForm }) =>
    context.stdout(`${formatStatus(await backupStatus(decodeBase64(readFile(context, file))), writeOut)}\n`),
} satisfies Subcommand;

export const snapshotRestore: Subcommand = {
  name: "snapshot restore",
  description: "use `lenj restore` instead",
  delegate() {
    throw new Error("The playground's store has no data directory. Use `lenj restore FILE`.");
  },
};

export const etcdutl: Program = {
  name: "etcdutl",
  description: "Inspect snapshots of the store.",
  errorPrefix: "Error",
  groups: { "Commands:": [snapshotStatus, snapshotRestore] },
};
