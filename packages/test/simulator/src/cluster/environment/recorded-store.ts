// The store of a simulated cluster: a key space in memory that never fails by itself. What goes wrong happens on the way to it.
//
// S1. What it acknowledged is in the ledger before the answer is given.
// S2. A key with a time to live goes when that has passed since its last write.
import type { ObjectStorage } from "@lenj/apiserver/core";
import { MemoryStorage } from "@lenj/apiserver/testing";
import type { Timer } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { etcdserverpb } from "@lenj/proto/etcd";
import type { EventLoop } from "@lenj/virtual-world";
import type { Ledger } from "./ledger.js";

type WriteOptions = Parameters<ObjectStorage["create"]>[2];
type Outcome = Awaited<ReturnType<MemoryStorage["replace"]>>;

const receiptPrefix = "lenj-receipt/";
const emptyObject = Buffer.from("{}");

export class RecordedStore extends MemoryStorage {
  readonly #expiries = new Map<string, Timer>();
  /** Kept apart, because a receipt changes in the same revision as its object. */
  readonly #receipts = new Map<string, { readonly value: Uint8Array; readonly revision: number }>();
  #voidedAt = 0;

  constructor(
    readonly loop: EventLoop,
    readonly ledger: Ledger,
  ) {
    super();
  }

  override create(key: string, value: Uint8Array, options?: WriteOptions): Promise<Outcome> {
    return this.replace(key, value, 0, options);
  }

  override async replace(key: string, value: Uint8Array, expectedRevision: number, options?: WriteOptions): Promise<Outcome> {
    const outcome = await super.replace(key, value, expectedRevision);
    if (!outcome.done) return outcome;
    this.#expire(key, outcome.revision, options?.ttlSeconds);
    this.loop.trace(`put ${key} ${outcome.revision} ${value.length}`);
    this.#record(key, outcome.revision, JSON.parse(Buffer.from(value).toString("utf8")) as KubeObject);
    return outcome;
  }

  override async delete(key: string, expectedRevision: number): Promise<Outcome> {
    const outcome = await super.delete(key, expectedRevision);
    if (!outcome.done) return outcome;
    this.#expire(key, outcome.revision, undefined);
    this.loop.trace(`delete ${key} ${outcome.revision}`);
    this.#record(key, outcome.revision, undefined);
    return outcome;
  }

  /** Runs a transaction of GuardedWriter: a conditional write of a receipt, and of at most one object. An object's lease is its TTL. */
  async transact({ compare, success, failure }: etcdserverpb.TxnRequest): Promise<etcdserverpb.TxnResponse> {
    const expected = new Map(compare.map(({ key, targetUnion }) => [String(key), Number(targetUnion?.value)]));
    const operations = success.map(({ request }) => request?.value as Partial<etcdserverpb.PutRequest>);
    const isReceipt = ({ key }: Partial<etcdserverpb.PutRequest>): boolean => String(key).startsWith(receiptPrefix);
    const [receipt, object] = [operations.find(isReceipt), operations.find((operation) => !isReceipt(operation))];
    const receiptKey = String(receipt?.key);
    const before = this.revision;
    // No `await` until everything is decided: the writes below change the store before they return.
    if ((this.#receipts.get(receiptKey)?.revision ?? 0) === expected.get(receiptKey)) {
      const key = String(object?.key);
      const options = { ttlSeconds: Number(object?.lease) || undefined };
      if (object === undefined) void super.replace(receiptPrefix, emptyObject, this.#voidedAt);
      else if (object.value === undefined) void this.delete(key, expected.get(key) ?? 0);
      else void this.replace(key, object.value, expected.get(key) ?? 0, options);
    }
    const { revision } = this;
    if (revision > before) {
      if (object === undefined) this.#voidedAt = revision;
      this.#receipts.set(receiptKey, { value: receipt?.value ?? emptyObject, revision });
      return etcdserverpb.TxnResponse.fromPartial({ header: { revision }, succeeded: true });
    }
    const key = String((failure[0]?.request?.value as etcdserverpb.RangeRequest | undefined)?.key);
    const found = this.#receipts.get(key) ?? (await this.get(key)).record;
    const kvs = found === undefined ? [] : [{ value: Buffer.from(found.value), modRevision: found.revision }];
    return etcdserverpb.TxnResponse.fromPartial({
      header: { revision },
      responses: [{ response: { $case: "responseRange", value: { kvs } } }],
    });
  }

  #record(key: string, revision: number, object: KubeObject | undefined): void {
    const { nowMs, actor = "api-server" } = this.loop;
    this.ledger.record(key, { revision, atMs: nowMs, by: actor }, object);
  }

  #expire(key: string, revision: number, ttlSeconds: number | undefined): void {
    this.#expiries.get(key)?.cancel();
    this.#expiries.delete(key);
    if (ttlSeconds === undefined) return;
    this.#expiries.set(
      key,
      this.loop.after(ttlSeconds * 1_000, () => void this.delete(key, revision)),
    );
  }
}
