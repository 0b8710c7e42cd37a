// The list of a snapshot's files, by which a partial or damaged copy is told from a snapshot that never had them.
//
// Owns:  <snapshot>/files.json: for each entry its path, its size (null for a directory or a link) and a CRC-32.
import { isDamaged, readStateFile, writeDurably } from "@lenj/base/durable";
import { run } from "../../host/drivers/run.js";
import { asLabRoot } from "../../host/drivers/user-namespace.js";
import { canBeLabRoot } from "./copy-folder.js";

type Entry = readonly [path: string, sizeBytes: number | null, crc?: number];

export const inventoryOf = (snapshot: string): string => `${snapshot}/files.json`;

/** It runs in a process that can enter the pods' private directories. Names are Latin-1, which keeps any bytes. Images have digests. */
const listScript = `const fs = require("node:fs"), entries = [], bytes = (path) => Buffer.from(path, "latin1");
process.chdir(process.argv[1]);
const chunk = Buffer.alloc(2 ** 20);
const checksumOf = (path) => {
  const file = fs.openSync(bytes(path));
  let crc = 0;
  for (let size; (size = fs.readSync(file, chunk)) > 0; ) crc = require("node:zlib").crc32(chunk.subarray(0, size), crc);
  fs.closeSync(file);
  return crc;
};
// Reading the holes of a disk image would take minutes.
const isDiskImage = (stat) => stat.size > 64 * 2 ** 20 && stat.blocks * 512 < stat.size / 2;
const visit = (path) => {
  const stat = fs.lstatSync(bytes(path));
  if (stat.isFile() || stat.isDirectory() || stat.isSymbolicLink()) entries.push([path, stat.isFile() ? stat.size : null]);
  if (stat.isFile() && stat.size > 0 && process.argv[2] === "true" && !isDiskImage(stat)) entries.at(-1).push(checksumOf(path));
  if (stat.isDirectory()) for (const name of fs.readdirSync(bytes(path), "latin1")) visit(path + "/" + name);
};
for (const name of fs.readdirSync(".", "latin1")) if (!["registry", "snapshot.json", "files.json"].includes(name)) visit(name);
process.stdout.write(JSON.stringify(entries));`;

async function listFiles(snapshot: string, readsContent: boolean): Promise<string> {
  const args = ["--input-type=commonjs", "--eval", listScript, snapshot, String(readsContent)];
  return (await canBeLabRoot()) ? run(...asLabRoot([process.execPath, ...args])) : run(process.execPath, args);
}

export const writeInventory = async (snapshot: string): Promise<void> =>
  writeDurably(inventoryOf(snapshot), await listFiles(snapshot, true));

/** The first file that is not as it was saved, and how it differs. */
export async function findChangedFile(
  snapshot: string,
  { hasInventory, readsContent }: { readonly hasInventory: boolean; readonly readsContent: boolean },
): Promise<{ file: string; problem: string } | undefined> {
  const inventory = inventoryOf(snapshot);
  if (isDamaged(inventory)) return { file: inventory, problem: "damaged" };
  const saved = readStateFile<Entry[]>(inventory, "");
  if (saved === undefined) return hasInventory ? { file: inventory, problem: "missing" } : undefined;
  const found = new Map((JSON.parse(await listFiles(snapshot, readsContent)) as Entry[]).map((entry) => [entry[0], entry]));
  for (const [path, size, crc] of saved) {
    const [, sizeNow, crcNow = crc] = found.get(path) ?? [];
    const file = `${snapshot}/${Buffer.from(path, "latin1").toString()}`;
    if (sizeNow === undefined) return { file, problem: "missing" };
    if (sizeNow !== size) return { file, problem: `damaged: it has ${sizeNow ?? 0} bytes, not ${size ?? 0}` };
    if (crc !== undefined && crcNow !== crc) return { file, problem: "damaged: its checksum does not match" };
  }
  return undefined;
}
