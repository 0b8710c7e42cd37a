// The list of a snapshot's files, by which a partial copy is told from a snapshot that never had them.
//
// Owns:  <snapshot>/files.json: pairs of a path and a size, which is null for a directory or a link. Snapshots of earlier releases lack it.
import { isDamaged, readStateFile, writeDurably } from "@lenj/base/durable";
import { run } from "../../host/drivers/run.js";
import { asLabRoot } from "../../host/drivers/user-namespace.js";
import { canBeLabRoot } from "./copy-folder.js";

type Entry = readonly [path: string, sizeBytes: number | null];

export const inventoryOf = (snapshot: string): string => `${snapshot}/files.json`;

/** It runs in a process that can enter the pods' private directories. Names are Latin-1, which keeps any bytes. Images have digests. */
const listScript = `const fs = require("node:fs"), entries = [], bytes = (path) => Buffer.from(path, "latin1");
process.chdir(process.argv[1]);
const visit = (path) => {
  const stat = fs.lstatSync(bytes(path));
  if (stat.isFile() || stat.isDirectory() || stat.isSymbolicLink()) entries.push([path, stat.isFile() ? stat.size : null]);
  if (stat.isDirectory()) for (const name of fs.readdirSync(bytes(path), "latin1")) visit(path + "/" + name);
};
for (const name of fs.readdirSync(".", "latin1")) if (!["registry", "snapshot.json", "files.json"].includes(name)) visit(name);
process.stdout.write(JSON.stringify(entries));`;

async function listFiles(snapshot: string): Promise<string> {
  const args = ["--input-type=commonjs", "--eval", listScript, snapshot];
  return (await canBeLabRoot()) ? run(...asLabRoot([process.execPath, ...args])) : run(process.execPath, args);
}

export const writeInventory = async (snapshot: string): Promise<void> => writeDurably(inventoryOf(snapshot), await listFiles(snapshot));

/** The first file that is not as it was saved, and how it differs. */
export async function findChangedFile(snapshot: string, hasInventory: boolean): Promise<{ file: string; problem: string } | undefined> {
  const inventory = inventoryOf(snapshot);
  if (isDamaged(inventory)) return { file: inventory, problem: "damaged" };
  const saved = readStateFile<Entry[]>(inventory, "");
  if (saved === undefined) return hasInventory ? { file: inventory, problem: "missing" } : undefined;
  const found = new Map(JSON.parse(await listFiles(snapshot)) as Entry[]);
  const [path, size] = saved.find(([path, size]) => found.get(path) !== size) ?? [];
  if (path === undefined) return undefined;
  const problem = found.has(path) ? `damaged: it has ${found.get(path) ?? 0} bytes, not ${size ?? 0}` : "missing";
  return { file: `${snapshot}/${Buffer.from(path, "latin1").toString()}`, problem };
}
