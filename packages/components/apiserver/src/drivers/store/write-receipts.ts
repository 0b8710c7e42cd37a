// The keys in which the store records whether a write took effect (guarded-write.ts).
//
// R1. A receipt belongs to one write at a time. It is reused only when its revision is known and no request can still change it.
// R2. Receipts are attached to a lease, so the store deletes them when they are no longer used.
// R3. They lie outside the prefix of all objects, where no watch sees them, unless the store permits no writes there.

import type { Clock, Random } from "@lenj/base";
import { type Bytes, decodeUTF8, encodeHex, encodeUTF8 } from "@lenj/base/bytes";
import type { EtcdClient } from "@lenj/etcd-client";

const leaseTTLSeconds = 1_200;
/** The rest of the lease's lifetime is for writes in flight. */
const leaseReuseMs = 600_000;

export interface Receipt {
  readonly key: Bytes;
  /** Of its last change; 0 before its first use. */
  readonly revision: number;
  readonly lease: bigint;
}

interface Pool {
  readonly lease: bigint;
  readonly prefix: string;
  readonly untilMs: number;
  readonly free: Receipt[];
  created: number;
}

export class WriteReceipts {
  #root = "";
  #pool: Pool | undefined;
  #opening: Promise<Pool> | undefined;

  constructor(
    private readonly client: Pick<EtcdClient, "leaseGrant">,
    private readonly clock: Clock,
    private readonly random: Random,
  ) {}

  /** Rejects with EtcdError if a lease is needed and the store grants none. */
  async take(): Promise<Receipt> {
    let pool = this.#pool;
    if (pool === undefined || this.clock.monotonicMs() >= pool.untilMs) {
      this.#opening ??= this.#open().finally(() => {
        this.#opening = undefined;
      });
      pool = await this.#opening;
    }
    return pool.free.pop() ?? { key: encodeUTF8(`${pool.prefix}${pool.created++}`), revision: 0, lease: pool.lease };
  }

  /** R1. `revision` is that of the receipt's last change. */
  release(receipt: Receipt, revision: number): void {
    if (this.#pool?.lease === receipt.lease) this.#pool.free.push({ ...receipt, revision });
  }

  /** Stops using the receipts that share this one's lease. */
  discardLease({ lease }: Receipt): void {
    if (this.#pool?.lease === lease) this.#pool = undefined;
  }

  /** Creates receipts below `root` from now on. Returns whether `refused` lies elsewhere, so that another attempt can succeed. */
  moveBelow(root: string, refused: Receipt): boolean {
    if (decodeUTF8(refused.key).startsWith(root)) return false;
    this.#root = root;
    this.discardLease(refused);
    return true;
  }

  async #open(): Promise<Pool> {
    const untilMs = this.clock.monotonicMs() + leaseReuseMs;
    const { ID } = await this.client.leaseGrant({ TTL: leaseTTLSeconds });
    this.#pool = { lease: ID, prefix: `${this.#root}lenj-receipt/${encodeHex(this.random.bytes(8))}/`, untilMs, free: [], created: 0 };
    return this.#pool;
  }
}
