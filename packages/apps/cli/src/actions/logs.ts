// `lenj logs` and `lenj events`: what a process wrote, what happened to the lab, and with --follow what comes next.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { planProcessTopology, planTopology } from "@lenj/lab";
import { fabricProcesses, logFileOf } from "@lenj/lab/backends";
import { eventFileOf, readLab, refuseContainers } from "@lenj/lab/drivers";
import { parseTail } from "@lenj/lab-commands/parsers";
import { tailFile } from "../drivers/tail-file.js";

interface ShowOptions {
  readonly state: string;
  readonly follow: boolean;
  readonly tail: string;
}

export async function logs(name: string, options: ShowOptions): Promise<void> {
  const lab = readLab(options.state);
  refuseContainers(lab, "docker compose logs");
  const { config, paths } = lab;
  const isProcessLab = config.backend === "process";
  const { processes } = (isProcessLab ? planProcessTopology : planTopology)(config, paths);
  const names = ["supervisor", ...processes.map((spec) => spec.name), ...(isProcessLab ? [] : fabricProcesses)];
  if (!names.includes(name)) throw new Error(`Unknown process ${JSON.stringify(name)}: must be one of ${names.join(", ")}`);
  const file = logFileOf(paths, name);
  if (!existsSync(file)) throw new Error(`${name} has written nothing yet`);
  await show(file, options);
}

export async function events(options: ShowOptions): Promise<void> {
  const file = eventFileOf(readLab(options.state).paths);
  if (!existsSync(file)) throw new Error("Nothing has happened yet");
  await show(file, options);
}

async function show(file: string, { follow, tail }: ShowOptions): Promise<void> {
  for await (const bytes of tailFile(file, parseTail(tail), follow)) {
    // A power cut leaves zero bytes in place of unwritten lines, and grep then takes the output for binary.
    if (!process.stdout.write(bytes.filter((byte) => byte !== 0))) await once(process.stdout, "drain");
  }
}
