import { finish, Reader, readBigint, Writer, writeBigint } from "@lenj/base/wire";
import { RaftError } from "../errors.js";
import type { ConfChange, ConfChangeSingle, ConfChangeType } from "../types.js";

// Wire form: raftpb.ConfChangeV2 {transition = 1, changes = 2 {type = 1, node_id = 2}, context = 3}.
// Leaving a joint configuration is the empty message, so its entry does not count against the uncommitted size limit.

const transitions = ["auto", "jointImplicit", "jointExplicit"] as const;
const changeTypes: readonly ConfChangeType[] = ["addVoter", "remove", "update", "addLearner"];

export const leaveJoint: ConfChange = { transition: "auto", changes: [], context: new Uint8Array(0) };

/** Bytes for the `data` of a "confChange" entry. */
export function encodeConfChange(change: ConfChange): Uint8Array {
  const writer = Writer.create();
  if (change.transition !== "auto") writer.uint32(0x08).uint32(transitions.indexOf(change.transition));
  for (const { type, memberID } of change.changes) {
    writer.uint32(0x12).fork();
    if (type !== "addVoter") writer.uint32(0x08).uint32(changeTypes.indexOf(type));
    if (memberID !== 0n) writeBigint(writer.uint32(0x10), memberID);
    writer.ldelim();
  }
  if (change.context.length > 0) writer.uint32(0x1a).bytes(change.context);
  return Uint8Array.from(finish(writer));
}

/** Reads what {@link encodeConfChange} wrote; unknown fields are skipped. Throws RaftError ENTRY_CORRUPT. */
export function decodeConfChange(bytes: Uint8Array): ConfChange {
  let transition: ConfChange["transition"] = "auto";
  let context: Uint8Array = new Uint8Array(0);
  const changes: ConfChangeSingle[] = [];
  try {
    for (const reader = new Reader(bytes); reader.pos < reader.len;) {
      const tag = reader.uint32();
      if (tag === 0x08) transition = pick(transitions, readBigint(reader));
      else if (tag === 0x12) changes.push(decodeSingle(reader.bytes()));
      else if (tag === 0x1a) context = reader.bytes();
      else reader.skipType(tag & 7);
    }
  } catch (error) {
    throw new RaftError("ENTRY_CORRUPT", `Cannot decode membership change: ${(error as Error).message}`);
  }
  return { transition, changes, context };
}

function decodeSingle(bytes: Uint8Array): ConfChangeSingle {
  let type: ConfChangeType = "addVoter";
  let memberID = 0n;
  for (const reader = new Reader(bytes); reader.pos < reader.len;) {
    const tag = reader.uint32();
    if (tag === 0x08) type = pick(changeTypes, readBigint(reader));
    else if (tag === 0x10) memberID = readBigint(reader);
    else reader.skipType(tag & 7);
  }
  return { type, memberID };
}

function pick<T>(names: readonly T[], position: bigint): T {
  const name = names[Number(position)];
  if (name === undefined) throw new RangeError(`unknown enumeration value ${position}`);
  return name;
}
