// Messages as a cluster produces them, each coded in up to three ways. The encoders of one case produce the same message.
import { finish, Writer, writeBigint } from "@lenj/base/wire";
import { decodeKeyValue, encodeKeyValue } from "@lenj/mvcc";
import { etcdserverpb, mvccpb } from "@lenj/proto/etcd";
import { EntryType, MessageType, PeerFrame } from "@lenj/proto/raft";
import { decodeFrame, encodeBatch, encodeCommand, encodeEvent, encodeEvents, encodeRange } from "@lenj/store/codecs";

export interface CodecCase {
  readonly lenj: () => unknown;
  /** Encoders only. */
  readonly protobufjs?: () => unknown;
  readonly "ts-proto": () => unknown;
}

const key = Buffer.from("/registry/pods/default/web-6d4cf56db6-x7k2p");
/** About the size of a stored pod. */
const value = Buffer.alloc(2_000, "pod");
const kv = { key, value, createRevision: 1_200_000, modRevision: 1_234_567, version: 4, lease: 0n };
const storedKV = encodeKeyValue(kv);
const header = { clusterId: 0xcdf818194e3a8c32n, memberId: 0x8e9e05c52164694dn, revision: 1_234_567, raftTerm: 3 };
const put = etcdserverpb.PutRequest.fromPartial({ key, value });

/** Converted once, as the store's own encoders cache the bytes of IDs. */
const longOf = (id: bigint) => ({ low: Number(BigInt.asIntN(32, id)), high: Number(BigInt.asIntN(32, id >> 32n)), unsigned: true });
const firstID = longOf(header.clusterId);
const secondID = longOf(header.memberId);

function withHeader(): Writer {
  const writer = Writer.create().uint32(0x0a).fork().uint32(0x08).uint64(firstID).uint32(0x10).uint64(secondID);
  return writer.uint32(0x18).uint64(header.revision).uint32(0x20).uint64(header.raftTerm).ldelim();
}

/** ts-proto starts from decoded key-values, which the store does not have: the comparison favors it. */
function range(count: number): CodecCase {
  const values = Array.from({ length: count }, () => storedKV);
  const message = { header, kvs: values.map(() => kv), more: false, count };
  return {
    lenj: () => encodeRange({ kind: "range", revision: header.revision, values, more: false, count }, header),
    protobufjs: () => {
      const writer = withHeader();
      for (const stored of values) writer.uint32(0x12).bytes(stored);
      return finish(writer.uint32(0x20).uint64(count));
    },
    "ts-proto": () => etcdserverpb.RangeResponse.encode(message).finish(),
  };
}

/** Without entries, an append only carries a new commit index. */
function append(count: number, what: string): Record<string, CodecCase> {
  const entries = Array.from({ length: count }, (_, n) => ({ type: "normal" as const, term: 3, index: 1_300_001 + n, data: value }));
  const fields = { to: header.clusterId, from: header.memberId, term: 3, logTerm: 3, index: 1_300_000, commit: 1_299_999 };
  const messages = [{ ...fields, type: "app" as const, entries }];
  const wireEntries = entries.map((entry) => ({ ...entry, type: EntryType.ENTRY_TYPE_NORMAL }));
  const wireMessage = { ...fields, type: MessageType.MESSAGE_TYPE_APP, entries: wireEntries };
  const frame = PeerFrame.fromPartial({ frame: { $case: "batch", value: { messages: [wireMessage] } } });
  const bytes = encodeBatch(messages);
  const protobufjs = (): Buffer => {
    const writer = Writer.create().uint32(0x12).fork().uint32(0x0a).fork().uint32(0x08).uint32(wireMessage.type);
    writer.uint32(0x10).uint64(firstID).uint32(0x18).uint64(secondID).uint32(0x20).uint64(fields.term);
    writer.uint32(0x28).uint64(fields.logTerm).uint32(0x30).uint64(fields.index).uint32(0x40).uint64(fields.commit);
    for (const { term, index, data } of entries)
      writer.uint32(0x3a).fork().uint32(0x10).uint64(term).uint32(0x18).uint64(index).uint32(0x22).bytes(data).ldelim();
    return finish(writer.ldelim().ldelim());
  };
  return {
    [`encode Raft append, ${what}`]: { lenj: () => encodeBatch(messages), protobufjs, "ts-proto": () => PeerFrame.encode(frame).finish() },
    [`decode Raft append, ${what}`]: { lenj: () => decodeFrame(bytes), "ts-proto": () => PeerFrame.decode(bytes) },
  };
}

const watchResponse = etcdserverpb.WatchResponse.fromPartial({ header, watchId: 7, events: [{ kv, prevKv: kv }] });
const event = encodeEvent({ type: "put", value: storedKV } as Parameters<typeof encodeEvent>[0], storedKV);

export const codecCases: Readonly<Record<string, CodecCase>> = {
  ...append(0, "no entry"),
  ...append(1, "1 entry"),
  ...append(16, "16 entries"),
  "encode range response, 1 key": range(1),
  "encode range response, 500 keys": range(500),
  "encode watch response, 1 event": {
    lenj: () => encodeEvents(7, [event], false, header),
    protobufjs: () => finish(withHeader().uint32(0x10).uint64(7).uint32(0x5a).bytes(event)),
    "ts-proto": () => etcdserverpb.WatchResponse.encode(watchResponse).finish(),
  },
  "encode key-value record": {
    lenj: () => encodeKeyValue(kv),
    protobufjs: () => {
      const writer = Writer.create().uint32(0x0a).bytes(key).uint32(0x10).uint64(kv.createRevision).uint32(0x18).uint64(kv.modRevision);
      writer.uint32(0x20).uint64(kv.version).uint32(0x2a).bytes(value);
      return finish(kv.lease === 0n ? writer : writeBigint(writer.uint32(0x30), kv.lease));
    },
    "ts-proto": () => mvccpb.KeyValue.encode(kv).finish(),
  },
  "decode key-value record": { lenj: () => decodeKeyValue(storedKV), "ts-proto": () => mvccpb.KeyValue.decode(storedKV) },
  // The alternatives omit the 15 bytes that precede the request in a log entry.
  "encode put for the Raft log": {
    lenj: () => encodeCommand(header.memberId, 1, { put }),
    protobufjs: () => finish(Writer.create().uint32(0x22).fork().uint32(0x0a).bytes(key).uint32(0x12).bytes(value).ldelim()),
    "ts-proto": () => etcdserverpb.InternalRaftRequest.encode({ ID: 0n, put }).finish(),
  },
};
