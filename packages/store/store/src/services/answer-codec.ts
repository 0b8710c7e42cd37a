// Answers as etcd's response messages, key-value pairs copied in the encoding that they already have.
// Field numbers are those of proto/etcd/rpc.proto and kv.proto.
// Written directly into a buffer of the computed size, which is faster than protobufjs and ts-proto.

import { allocBytes, allocUninitialized, type Bytes, concatBytes, copyBytes } from "@lenj/base/bytes";
import { sizeOfField, sizeOfNumber, writeField } from "@lenj/base/wire";
import type { EncodedKeyValue, KeyEvent } from "@lenj/mvcc";
import { etcdserverpb } from "@lenj/proto/etcd";
import type { DeleteRangeAnswer, OpAnswer, PutAnswer, RangeAnswer, TxnAnswer } from "../core/answers.js";

export type Header = etcdserverpb.ResponseHeader;

export function encodeRange({ values, more, count }: RangeAnswer, header: Header): Bytes {
  const bytes = begin(header, sizeOfAll(values) + sizeOfNumber(Number(more)) + sizeOfNumber(count));
  const at = writeAll(bytes, afterHeader(bytes), 2, values);
  writeNumber(bytes, writeNumber(bytes, at, 3, Number(more)), 4, count);
  return bytes;
}

/** RangeStreamResponse. Only the last chunk of a stream has a header, and says how many there are. */
export function encodeRangeChunk(
  values: readonly EncodedKeyValue[],
  last: { readonly answer: RangeAnswer; readonly header: Header } | undefined,
): Bytes {
  return encodeField(1, [last === undefined ? encodeField(2, values) : encodeRange({ ...last.answer, values }, last.header)]);
}

export function encodePut({ previous }: PutAnswer, header: Header): Bytes {
  if (previous === undefined) return begin(header, 0);
  const bytes = begin(header, sizeOfBytes(previous));
  writeBytes(bytes, afterHeader(bytes), 2, previous);
  return bytes;
}

export function encodeDeleteRange({ deleted, previous }: DeleteRangeAnswer, header: Header): Bytes {
  return encodeNumberAndList(header, deleted, previous);
}

export function encodeTxn({ succeeded, responses }: TxnAnswer, header: Header): Bytes {
  return encodeNumberAndList(header, Number(succeeded), responses.map(encodeOp));
}

/** As fields 2 and 3. */
function encodeNumberAndList(header: Header, number: number, list: readonly Uint8Array[]): Bytes {
  const bytes = begin(header, sizeOfNumber(number) + sizeOfAll(list));
  writeAll(bytes, writeNumber(bytes, afterHeader(bytes), 2, number), 3, list);
  return bytes;
}

/** ResponseOp: its header says the revision and nothing else; that of a nested transaction not even that. */
function encodeOp(answer: OpAnswer): Uint8Array {
  const header: Header = { clusterId: 0n, memberId: 0n, revision: answer.kind === "txn" ? 0 : answer.revision, raftTerm: 0 };
  switch (answer.kind) {
    case "range":
      return encodeField(1, [encodeRange(answer, header)]);
    case "put":
      return encodeField(2, [encodePut(answer, header)]);
    case "deleteRange":
      return encodeField(3, [encodeDeleteRange(answer, header)]);
    case "txn":
      return encodeField(4, [encodeTxn(answer, header)]);
  }
}

/** mvccpb.Event. `previous` as far as it is wanted and still there. */
export function encodeEvent({ type, value }: KeyEvent, previous: EncodedKeyValue | undefined): Uint8Array {
  const kind = Number(type === "delete");
  const bytes = allocUninitialized(sizeOfNumber(kind) + sizeOfBytes(value) + (previous === undefined ? 0 : sizeOfBytes(previous)));
  const at = writeBytes(bytes, writeNumber(bytes, 0, 1, kind), 2, value);
  if (previous !== undefined) writeBytes(bytes, at, 3, previous);
  return bytes;
}

/** What is said of a watch, besides its events. */
export interface WatchMessage {
  readonly watchID: number;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compactRevision?: number;
  readonly cancelReason?: string;
}

export function encodeWatch({ watchID, ...rest }: WatchMessage, header: Header): Bytes {
  const { WatchResponse } = etcdserverpb;
  return copyBytes(WatchResponse.encode(WatchResponse.fromPartial({ ...rest, header, watchId: watchID })).finish());
}

/** Events are encoded. `isFragment`: more of their revision follow. */
export function encodeEvents(watchID: number, events: readonly Uint8Array[], isFragment: boolean, header: Header): Bytes {
  const restBytes = sizeOfNumber(Number(isFragment)) + sizeOfAll(events);
  // A client may choose any ID, and one below zero is no number for this file.
  const bytes =
    watchID < 0 ? concatBytes([encodeWatch({ watchID }, header), allocBytes(restBytes)]) : begin(header, sizeOfNumber(watchID) + restBytes);
  if (watchID > 0) writeNumber(bytes, afterHeader(bytes), 2, watchID);
  writeAll(bytes, writeNumber(bytes, bytes.length - restBytes, 7, Number(isFragment)), 11, events);
  return bytes;
}

/** A message with its header, which is shorter than 128 bytes, and room for the rest. */
function begin(header: Header, restBytes: number): Bytes {
  const ids = encodeIDs(header);
  const size = ids.length + sizeOfNumber(header.revision) + sizeOfNumber(header.raftTerm);
  const bytes = allocUninitialized(2 + size + restBytes);
  bytes[0] = lengthDelimited(1);
  bytes[1] = size;
  for (let at = 0; at < ids.length; at += 1) bytes[2 + at] = ids[at] as number;
  writeNumber(bytes, writeNumber(bytes, 2 + ids.length, 3, header.revision), 4, header.raftTerm);
  return bytes;
}

const afterHeader = (bytes: Bytes): number => 2 + (bytes[1] as number);

const noBytes: Uint8Array = new Uint8Array(0);
/** Those of the last answer, which the next one has too. */
let lastIDs = { clusterId: 0n, memberId: 0n, bytes: noBytes };

function encodeIDs({ clusterId, memberId }: Header): Uint8Array {
  if (clusterId === lastIDs.clusterId && memberId === lastIDs.memberId) return lastIDs.bytes;
  if (clusterId === 0n && memberId === 0n) return noBytes;
  lastIDs = { clusterId, memberId, bytes: etcdserverpb.ResponseHeader.encode({ clusterId, memberId, revision: 0, raftTerm: 0 }).finish() };
  return lastIDs.bytes;
}

/** A message of one field. */
function encodeField(field: number, values: readonly Uint8Array[]): Bytes {
  const bytes = allocUninitialized(sizeOfAll(values));
  writeAll(bytes, 0, field, values);
  return bytes;
}

// Sizes are with tag and length, and who writes returns where it ends. Numbers are not below zero.
const lengthDelimited = (field: number): number => field * 8 + 2;
const sizeOfBytes = ({ length }: Uint8Array): number => sizeOfField(length);

function sizeOfAll(values: readonly Uint8Array[]): number {
  let size = 0;
  for (const value of values) size += sizeOfBytes(value);
  return size;
}

function writeNumber(into: Bytes, at: number, field: number, value: number): number {
  return value === 0 ? at : writeField(into, at, field * 8, value);
}

function writeBytes(into: Bytes, at: number, field: number, value: Uint8Array): number {
  const start = writeField(into, at, lengthDelimited(field), value.length);
  into.set(value, start);
  return start + value.length;
}

function writeAll(into: Bytes, from: number, field: number, values: readonly Uint8Array[]): number {
  let at = from;
  for (const value of values) at = writeBytes(into, at, field, value);
  return at;
}
