// Which part of the host's /etc a node gets a copy of. The copy is in memory, and on CI hosts /etc holds whole toolchains.
import { lstatSync, readdirSync } from "node:fs";
import { attempt } from "@lenj/base";

const copyBytesMax = 8 * 2 ** 20;
const pageBytes = 4096;
/** What tmpfs needs for an entry without content. */
const inodeBytes = 1024;

export interface EtcSurvey {
  /** The entries of the directory that fit into the copy. The smallest ones are chosen. */
  readonly small: readonly string[];
  readonly large: readonly string[];
  /** Files and directories of `small` that not every user may read. */
  readonly secret: readonly string[];
}

export function surveyEtc(directory = "/etc"): EtcSurvey {
  const entries = readdirSync(directory).map((name) => measure(`${directory}/${name}`));
  let total = 0;
  const small = entries.sort((a, b) => a.bytes - b.bytes).filter(({ bytes }) => (total += bytes) <= copyBytesMax);
  return {
    small: small.map(({ path }) => path),
    large: entries.slice(small.length).map(({ path }) => path),
    secret: small.flatMap(({ secret }) => secret),
  };
}

/** Stops counting above the size of the whole copy. */
function measure(root: string): { path: string; bytes: number; secret: string[] } {
  const result = { path: root, bytes: 0, secret: [] as string[] };
  const paths = [root];
  for (const path of paths) {
    const stats = attempt(() => lstatSync(path));
    if (stats === undefined) continue;
    if ((stats.mode & 0o004) === 0) result.secret.push(path);
    result.bytes += inodeBytes + (stats.isFile() ? Math.ceil(stats.size / pageBytes) * pageBytes : 0);
    if (result.bytes > copyBytesMax) break;
    if (stats.isDirectory()) for (const name of attempt(() => readdirSync(path)) ?? []) paths.push(`${path}/${name}`);
  }
  return result;
}
