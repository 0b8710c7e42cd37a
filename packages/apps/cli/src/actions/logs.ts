// `lenj logs` and `lenj events`: what a process wrote, what happened to the lab, and with --follow what comes next.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { formatEvent, planProcessTopology, planTopology } from "@lenj/lab";
import { fabricProcesses, logFileOf } from "@lenj/lab/backends";
import { decodeEventLine, eventFileOf, readLab, refuseContainers } from "@lenj/lab/drivers";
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
  // A power cut leaves zero bytes in place of unwritten lines, and grep then takes the output for binary.
  for await (const bytes of read(file, options)) await print(bytes.filter((byte) => byte !== 0));
}

export async function events(options: ShowOptions): Promise<void> {
  const file = eventFileOf(readLab(options.state).paths);
  if (!existsSync(file)) throw new Error("Nothing has happened yet");
  for await (const line of createInterface({ input: Readable.from(read(file, options), { objectMode: false }) })) {
    const event = decodeEventLine(line);
    if (event !== undefined) await print(formatEvent(event));
  }
}

const read = (file: string, { follow, tail }: ShowOptions): AsyncIterable<Uint8Array> => tailFile(file, parseTail(tail), follow);

async function print(output: string | Uint8Array): Promise<void> {
  if (!process.stdout.write(output)) await once(process.stdout, "drain");
}
