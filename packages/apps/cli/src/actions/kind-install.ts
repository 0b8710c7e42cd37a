// `lenj kind install`: an executable named kind that runs `lenj kind`, and on request one named docker.
import { lstatSync, readFileSync, realpathSync } from "node:fs";
import { delimiter, dirname, resolve } from "node:path";
import { attempt } from "@lenj/base";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { findProgram } from "@lenj/base/programs";
import { quoteForShell, quoteIfNeeded } from "@lenj/lab";
import { formatWrapper } from "../docker/wrapper-script.js";

const mark = "# Written by `lenj kind install`.";
const header = `#!/bin/sh\n${mark}\n`;
/** kind's own binary is far larger. */
const ownBytesMax = 64 * 1024;

function isOwn(file: string): boolean {
  const stats = lstatSync(file);
  return stats.isFile() && stats.size <= ownBytesMax && readFileSync(file, "utf8").startsWith(header);
}

export function install(given: string, withDocker: boolean): void {
  if (process.platform !== "linux") throw new Error("`lenj kind` needs Linux or WSL2");
  const directory = resolve(given);
  // Scripts often run with a PATH of their own, so it names Node.js too.
  const lenj = [process.execPath, realpathSync(process.argv[1] ?? "")].map(quoteForShell).join(" ");
  const scripts = Object.entries({ kind: `exec ${lenj} kind "$@"\n`, ...(withDocker && { docker: formatWrapper(lenj, mark) }) });
  for (const file of scripts.map(([name]) => `${directory}/${name}`))
    if (lstatSync(file, { throwIfNoEntry: false }) !== undefined && !isOwn(file))
      throw new Error(`${file} exists, and Lenj did not write it. Choose another directory.`);
  makeDirectory(directory);
  for (const [name, script] of scripts) writeScript(directory, name, script);
}

function writeScript(directory: string, name: string, script: string): void {
  const [file, before] = [`${directory}/${name}`, findProgram(name)];
  writeDurably(file, `${header}${script}`, { mode: 0o755 });
  process.stdout.write(`Wrote ${file}\n`);
  const isInDirectory = (path: string | undefined): boolean => attempt(() => realpathSync(dirname(path ?? ""))) === realpathSync(directory);
  const found = findProgram(name);
  if (found === undefined || !isInDirectory(found))
    process.stdout.write(`To use it${found ? ` instead of ${found}` : ""}: export PATH=${quoteIfNeeded(directory)}${delimiter}"$PATH"\n`);
  else if (before !== undefined && !isInDirectory(before))
    process.stdout.write(`It comes before ${before} on your PATH. To use that one again, delete ${file}.\n`);
}
