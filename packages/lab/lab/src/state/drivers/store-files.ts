// Notices that a stopped lab's store has lost data. LevelDB takes a log with a bad end for an interrupted write, and a store without files for a new one.
//
// Owns:  <hosts>/store-N/stopped.json, the sizes of a member's files after `lenj down`, and the checksums of LevelDB's logs.
// F1. A record applies only while the member has no other files. LevelDB creates new ones whenever it opens a database.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { coded } from "@lenj/base";
import { crc32 } from "@lenj/base/crc32";
import { isDamaged, readStateFile, syncTree, writeDurably } from "@lenj/base/durable";
import { ordinals } from "../../topology/addresses.js";
import { runsEtcd } from "../../topology/component-settings.js";
import { findMovedStore } from "../../topology/replaced-wiring.js";
import type { Lab } from "./lab-state.js";

type Sizes = Record<string, number>;

const membersOf = ({ config, paths }: Lab): string[] =>
  runsEtcd(config) || findMovedStore(config.components) !== undefined || config.containers === true
    ? []
    : ordinals(config.storeReplicas).map((n) => `${paths.hosts}/store-${n}`);

function readSizes(member: string): Sizes {
  const files = ["member/log", "member/state"]
    .filter((database) => existsSync(`${member}/${database}`))
    .flatMap((database) => readdirSync(`${member}/${database}`).map((name) => `${database}/${name}`));
  return Object.fromEntries(files.filter((file) => /\/(\d+\.\w+|MANIFEST-\d+)$/.test(file)).map((file) => [file, sizeOf(member, file)]));
}

/** Tables are large, and each of their rows has a checksum. */
const checksumsOf = (member: string, sizes: Sizes): Sizes =>
  Object.fromEntries(
    Object.keys(sizes).flatMap((file) => (file.endsWith(".log") ? [[`${file}:crc32`, crc32(readFileSync(`${member}/${file}`))]] : [])),
  );

const sizeOf = (member: string, file: string): number => statSync(`${member}/${file}`).size;

/** Call it when a lab that was running has stopped. */
export async function recordStoreFiles(lab: Lab): Promise<void> {
  for (const member of membersOf(lab).filter((member) => existsSync(`${member}/member`))) {
    await syncTree(`${member}/member`);
    const sizes = readSizes(member);
    writeDurably(`${member}/stopped.json`, JSON.stringify({ ...sizes, ...checksumsOf(member, sizes) }));
  }
}

function findLoss(member: string): string | undefined {
  if (!existsSync(`${member}/member`)) return `${member}/member is missing`;
  const record = `${member}/stopped.json`;
  const [then, now] = [(isDamaged(record) ? undefined : readStateFile<Sizes>(record, "")) ?? {}, readSizes(member)];
  if (Object.keys(now).some((file) => then[file] === undefined)) return undefined;
  const files = Object.keys(then).filter((key) => !key.endsWith(":crc32"));
  const [short] = files.filter((file) => (now[file] ?? -1) < (then[file] ?? 0));
  if (short !== undefined) return `${member}/${short} is ${now[short] === undefined ? "missing" : "shorter than when the lab stopped"}`;
  const [changed] = Object.entries(checksumsOf(member, now)).find(([key, crc]) => (then[key] ?? crc) !== crc) ?? [];
  return changed && `${member}/${changed.replace(":crc32", "")} is not as it was when the lab stopped`;
}

/** For a stopped lab. Returns a line for each member that lost data. Throws Error if too few are left to vouch for all of it. */
export function checkStoreFiles(lab: Lab): string[] {
  const founded = `${lab.paths.state}/store-founded`;
  if (!existsSync(founded)) return [];
  const members = membersOf(lab);
  const losses = members.flatMap((member) => findLoss(member) ?? []);
  if (losses.length === 0 || losses.length * 2 < members.length)
    return losses.map((loss) => `${loss}: rebuild that member with \`lenj replace\``);
  throw new Error(
    coded(
      "store-data-lost",
      `The lab's store has lost data: ${losses.join("; ")}.\nGo back to a snapshot with \`lenj rewind NAME\`, or delete ${founded} to start with what is left, if the store can.`,
    ),
  );
}
