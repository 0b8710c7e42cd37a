// One request that deletes very many keys, and how long others wait meanwhile.
import { setTimeout as sleep } from "node:timers/promises";
import { pollUntil, SystemClock } from "@lenj/base";
import type { EtcdClient } from "@lenj/etcd-client";
import type { BenchCluster } from "./cluster.js";
import type { Figure } from "./figures.js";
import { grow } from "./growth.js";

const warmUpMs = 3_000;
/** What is asked beside the deletion goes on for so long after it: what it left to do is part of it. And as long without any, to compare. */
const afterMs = 10_000;
const askEveryMs = 5;
const waitMsMax = 60_000;
const other = { key: Buffer.from("other"), value: Buffer.from("x") };

export async function deletionFigures(cluster: BenchCluster, keys: number): Promise<Figure[]> {
  const clients = cluster.endpoints.map((_, n) => cluster.clientOf(n));
  try {
    await grow(clients, 0, keys);
    await cluster.untilQuiet();
    await longestWaits(clients, () => sleep(warmUpMs));
    const without = await longestWaits(clients, () => sleep(afterMs));
    let tookMs = 0;
    const [putMs, rangeMs] = await longestWaits(clients, async () => {
      const startedMs = performance.now();
      await (clients[0] as EtcdClient).deleteRange({ key: Buffer.from("key/"), rangeEnd: Buffer.from("key0") }, { timeoutMs: waitMsMax });
      tookMs = performance.now() - startedMs;
      await sleep(afterMs);
    });
    const figure = (name: string, value: number): Figure => ({ name, unit: "ms", value });
    const what = `one deletion of ${keys} keys`;
    return [
      figure(`${what}: latency`, tookMs),
      figure(`${what}: maximum latency of a concurrent put`, putMs),
      figure(`${what}: maximum latency of a concurrent linearizable range`, rangeMs),
      figure("maximum latency of either without a deletion", Math.max(...without)),
    ];
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

/** Of a put and of a linearizable range, while `run` runs. */
async function longestWaits(clients: readonly EtcdClient[], run: () => Promise<void>): Promise<[number, number]> {
  const puts = new Asked(clients, (client) => client.put(other));
  const ranges = new Asked(clients, (client) => client.range({ key: other.key }));
  const ran = run();
  await ran.catch(() => {}); // Thrown below, once nobody asks any more.
  const waits = await Promise.all([puts.close(), ranges.close()]);
  await ran;
  return waits;
}

/** The same request again and again, at each member, without regard to whether the last was answered. */
class Asked {
  readonly #underWay = new Set<Promise<void>>();
  readonly #asking: Promise<void>;
  #isOver = false;
  #longestMs = 0;

  constructor(clients: readonly EtcdClient[], ask: (client: EtcdClient) => Promise<unknown>) {
    this.#asking = this.#askAll(clients, ask);
  }

  /** Returns how long the slowest took, with all that it was refused; Infinity when one never came off. */
  async close(): Promise<number> {
    this.#isOver = true;
    await this.#asking;
    await Promise.all(this.#underWay);
    return this.#longestMs;
  }

  async #askAll(clients: readonly EtcdClient[], ask: (client: EtcdClient) => Promise<unknown>): Promise<void> {
    for (let n = 0; !this.#isOver; n += 1) {
      const client = clients[n % clients.length] as EtcdClient;
      const startedMs = performance.now();
      const asked = isDoneInTime(() => ask(client)).then((isDone) => {
        this.#longestMs = Math.max(this.#longestMs, isDone ? performance.now() - startedMs : Number.POSITIVE_INFINITY);
        this.#underWay.delete(asked);
      });
      this.#underWay.add(asked);
      await sleep(askEveryMs);
    }
  }
}

/** One that is refused is asked again. */
async function isDoneInTime(ask: () => Promise<unknown>): Promise<boolean> {
  const isDone = (): Promise<boolean> =>
    ask().then(
      () => true,
      () => false,
    );
  return (await pollUntil(isDone, { clock: new SystemClock(), intervalMs: askEveryMs, timeoutMs: waitMsMax })) ?? false;
}
