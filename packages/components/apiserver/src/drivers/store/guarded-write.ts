// Conditional writes with a known outcome, even if a store member dies, hangs or is partitioned while they are in flight.
//
// Without a response, the stored bytes cannot show whether a write took effect: another client may have written the same bytes, and a
// deletion leaves none. So each write also updates a receipt, a key that only this write may change (write-receipts.ts).
// G1. A write and its receipt change in one transaction, and only if the receipt is unchanged. So a write takes effect at most once.
// G2. After a lost response, a second transaction voids the receipt if it is still unchanged, and reads it otherwise. Either the receipt
//     proves that the write took effect, and at which revision, or the write can never take effect and is safe to send again.
// G3. If that transaction does not succeed in time, the outcome is reported as unknown, never as a success or a conflict.
// Upstream has no counterpart: it reports every lost response as a timeout.
import { type Clock, delay, type Random, SystemRandom } from "@lenj/base";
import { type Bytes, encodeUTF8, equalBytes } from "@lenj/base/bytes";
import { type EtcdClient, EtcdError, isEtcdError, isRejection } from "@lenj/etcd-client";
import { etcdserverpb, type mvccpb } from "@lenj/proto/etcd";
import { StorageError } from "../../core/storage.js";
import { type Receipt, WriteReceipts } from "./write-receipts.js";

/** The first request's timeout. It doubles with each request that times out. */
const firstAttemptMs = 2_500;
/** How long a write waits for the store in all. Upstream limits a write request to 34 s. */
const wholeMs = 30_000;
/** The same while no member accepts the request. */
const unreachableMs = 10_000;
const retryMs = 50;
/** Source: clientv3 defaultMaxCallSendMsgSize, which kube-apiserver does not change. */
const sendBytesMax = 2 * 1024 * 1024;

const applied = encodeUTF8("applied");
const voided = encodeUTF8("void");

type Transaction = Parameters<EtcdClient["txn"]>[0];
type Operation = NonNullable<Transaction["success"]>[number];
type Comparison = NonNullable<Transaction["compare"]>[number];

export interface GuardedWrite {
  readonly key: Bytes;
  /** 0: the key must not exist. */
  readonly expectedRevision: number;
  /** Undefined: the key is deleted. */
  readonly value: Uint8Array | undefined;
  readonly lease: bigint;
  readonly signal: AbortSignal | undefined;
}

/** `found`: what is there instead. */
export type GuardedOutcome =
  { readonly done: true; readonly revision: number } | { readonly done: false; readonly found: mvccpb.KeyValue | undefined };

export interface GuardedWriterParts {
  readonly client: Pick<EtcdClient, "txn" | "leaseGrant">;
  readonly clock: Clock;
  /** Names the receipts. Default: the system's entropy. */
  readonly random?: Random | undefined;
  /** The prefix of all objects. Default: none. */
  readonly keyRoot?: string;
}

interface Budget {
  /** Spent on failed requests. A request counts with at most its timeout: the rest is time in which this process was stalled. */
  spentMs: number;
  attemptMs: number;
}

export class GuardedWriter {
  readonly #receipts: WriteReceipts;

  constructor(private readonly parts: GuardedWriterParts) {
    this.#receipts = new WriteReceipts(parts.client, parts.clock, parts.random ?? new SystemRandom());
  }

  /** Rejects with StorageError TIMEOUT if the outcome is unknown, and with EtcdError if the store rejected the write or was not reached. */
  async write(write: GuardedWrite): Promise<GuardedOutcome> {
    try {
      return await this.#writeWithReceipt(write);
    } catch (error) {
      if (!isEtcdError(error, "NO_SPACE") || write.value !== undefined) throw error;
      return await this.#deleteFromFullStore(write, error);
    }
  }

  async #writeWithReceipt(write: GuardedWrite): Promise<GuardedOutcome> {
    const { clock } = this.parts;
    const budget: Budget = { spentMs: 0, attemptMs: firstAttemptMs };
    for (let isLeaseRenewed = false; ;) {
      const receipt = await this.#receipts.take();
      let failure: EtcdError;
      try {
        const outcome = await this.#send(write, receipt, budget);
        if (outcome !== undefined) return outcome;
        failure = new EtcdError("UNAVAILABLE", "the store no longer has the receipt of an earlier write");
        this.#receipts.discardLease(receipt);
        budget.spentMs += firstAttemptMs;
      } catch (error) {
        if (!isEtcdError(error)) throw error;
        failure = error;
        if (error.code === "LEASE_NOT_FOUND" && !isLeaseRenewed) {
          isLeaseRenewed = true;
          this.#receipts.discardLease(receipt);
          continue;
        }
        if (error.code === "PERMISSION_DENIED" && this.#receipts.moveBelow(this.parts.keyRoot ?? "", receipt)) continue;
        // etcd can apply the transaction that exceeds its quota, so that receipt is not used again.
        if (error.code === "NO_SPACE") throw error;
        if (error.surelyNotSent || isRejection(error)) {
          this.#receipts.release(receipt, receipt.revision);
          if (!error.surelyNotSent) throw error;
          await delay(clock, retryMs, write.signal);
        } else {
          const revision = await this.#settle(receipt, budget, write.signal);
          if (revision !== undefined) return { done: true, revision };
        }
      }
      if (budget.spentMs >= (failure.surelyNotSent ? unreachableMs : wholeMs)) throw failure;
    }
  }

  /** G1. Returns undefined if only the receipt's comparison failed, as it does after the store was restored from a snapshot. */
  async #send(write: GuardedWrite, receipt: Receipt, budget: Budget): Promise<GuardedOutcome | undefined> {
    const { key, expectedRevision, value, lease, signal } = write;
    const transaction = {
      compare: [isAt(key, expectedRevision), isAt(receipt.key, receipt.revision)],
      success: [value === undefined ? deletionOf(key) : putOf(key, value, lease), putOf(receipt.key, applied, receipt.lease)],
      failure: [rangeOf(key)],
    };
    const response = await this.#request(transaction, budget, signal);
    const revision = response.header?.revision ?? 0;
    if (response.succeeded) {
      this.#receipts.release(receipt, revision);
      return { done: true, revision };
    }
    const found = foundIn(response);
    if ((found?.modRevision ?? 0) === expectedRevision) return undefined;
    this.#receipts.release(receipt, receipt.revision);
    return { done: false, found };
  }

  /** G2. Returns the revision at which the write took effect, or undefined if it did not and never will. */
  async #settle(receipt: Receipt, budget: Budget, signal: AbortSignal | undefined): Promise<number | undefined> {
    const { clock } = this.parts;
    const transaction = {
      compare: [isAt(receipt.key, receipt.revision)],
      success: [putOf(receipt.key, voided, receipt.lease)],
      failure: [rangeOf(receipt.key)],
    };
    for (;;) {
      let response: etcdserverpb.TxnResponse;
      try {
        response = await this.#request(transaction, budget, signal);
      } catch (error) {
        if (!isEtcdError(error)) throw error;
        if ((isRejection(error) && error.code !== "TOO_MANY_REQUESTS") || budget.spentMs >= wholeMs) throw unknownOutcome(error);
        await delay(clock, retryMs, signal);
        continue;
      }
      const found = response.succeeded ? { value: voided, modRevision: response.header?.revision ?? 0 } : foundIn(response);
      if (found === undefined || found.modRevision < receipt.revision) throw unknownOutcome(new Error("the store has lost its receipt"));
      this.#receipts.release(receipt, found.modRevision);
      return equalBytes(applied, found.value) ? found.modRevision : undefined;
    }
  }

  /** A store over its quota accepts no receipt, but deletions must still work: they are how space is freed. */
  async #deleteFromFullStore({ key, expectedRevision, signal }: GuardedWrite, noSpace: EtcdError): Promise<GuardedOutcome> {
    const transaction = { compare: [isAt(key, expectedRevision)], success: [deletionOf(key)] };
    const response = await this.parts.client.txn(transaction, signal && { signal }).catch((error: unknown) => {
      throw isEtcdError(error) && !isRejection(error) ? unknownOutcome(error) : error;
    });
    // The attempt that exceeded the quota may be what changed the key.
    if (!response.succeeded) throw unknownOutcome(noSpace);
    return { done: true, revision: response.header?.revision ?? 0 };
  }

  async #request(transaction: Transaction, budget: Budget, signal: AbortSignal | undefined): Promise<etcdserverpb.TxnResponse> {
    const { client, clock } = this.parts;
    const timeoutMs = Math.max(firstAttemptMs, Math.min(budget.attemptMs, wholeMs - budget.spentMs));
    const startMs = clock.monotonicMs();
    try {
      return await client.txn(transaction, { timeoutMs, sendBytesMax, failsWhenSilent: true, ...(signal !== undefined && { signal }) });
    } catch (error) {
      budget.spentMs += Math.min(timeoutMs, clock.monotonicMs() - startMs) + retryMs;
      if (isEtcdError(error, "TIMEOUT")) budget.attemptMs *= 2;
      throw error;
    }
  }
}

const unknownOutcome = (cause: Error): StorageError =>
  new StorageError("TIMEOUT", `the outcome of the write is unknown: ${cause.message}`, { cause });

function foundIn({ responses }: etcdserverpb.TxnResponse): mvccpb.KeyValue | undefined {
  const first = responses[0]?.response;
  return first?.$case === "responseRange" ? first.value.kvs[0] : undefined;
}

const isAt = (key: Bytes, revision: number): Comparison => ({
  result: etcdserverpb.Compare_CompareResult.EQUAL,
  target: etcdserverpb.Compare_CompareTarget.MOD,
  key,
  targetUnion: { $case: "modRevision", value: BigInt(revision) },
});

const putOf = (key: Bytes, value: Uint8Array, lease: bigint): Operation =>
  ({ request: { $case: "requestPut", value: { key, value, lease } } }) as Operation;

const deletionOf = (key: Bytes): Operation => ({ request: { $case: "requestDeleteRange", value: { key } } }) as Operation;

const rangeOf = (key: Bytes): Operation => ({ request: { $case: "requestRange", value: { key } } }) as Operation;
