// Writes to a store, remembers what it acknowledged, and looks for that in a member.
import { createHash } from "node:crypto";
import type { EtcdClient } from "@lenj/etcd-client";

const slots = 16;
const keyOf = (number: number): Buffer => Buffer.from(`n/${number}`);
const rangeOf = (prefix: string): { key: Buffer; rangeEnd: Buffer } => ({
  key: Buffer.from(`${prefix}/`),
  rangeEnd: Buffer.from(`${prefix}0`),
});

/** Incompressible and longer than a page, so that a cut can tear its write. */
function payloadOf(number: number): Buffer {
  return createHash("shake256", { outputLength: number % 7 === 0 ? 100_000 : 5_000 })
    .update(String(number))
    .digest();
}

export class Ledger {
  /** The revision of each acknowledged write, by its key. */
  readonly acknowledged = new Map<string, number>();
  #next = 0;

  /** Each write has a key of its own. The payloads share a few keys, which keeps the state small. */
  async write(client: EtcdClient): Promise<void> {
    const number = this.#next++;
    const puts = [{ key: keyOf(number) }, { key: Buffer.from(`payload/${number % slots}`), value: payloadOf(number) }];
    const { header } = await client.txn({ success: puts.map((value) => ({ request: { $case: "requestPut", value } })) });
    this.acknowledged.set(String(keyOf(number)), Number(header?.revision));
  }

  /** Undefined if the member has every acknowledged write at its revision, and the payload of each slot's last write. */
  async findLoss(member: EtcdClient): Promise<string | undefined> {
    const { kvs, header } = await member.range(rangeOf("n"));
    const found = new Map(kvs.map(({ key, modRevision }) => [String(Buffer.from(key)), Number(modRevision)]));
    const lost = [...this.acknowledged].filter(([key, revision]) => found.get(key) !== revision);
    if (lost.length > 0) return `lost ${lost.length} acknowledged writes, first ${lost[0]?.[0]}`;
    const numbers = [...found].sort(([, one], [, other]) => one - other).map(([key]) => Number(key.slice(2)));
    const payloads = await member.range({ ...rangeOf("payload"), revision: header?.revision ?? 0 });
    const values = new Map(payloads.kvs.map(({ key, value }) => [String(Buffer.from(key)), value]));
    for (const [key, number] of new Map(numbers.map((one) => [`payload/${one % slots}`, one])))
      if (!payloadOf(number).equals(values.get(key) ?? Buffer.of())) return `has a wrong value in ${key}`;
    return undefined;
  }
}
