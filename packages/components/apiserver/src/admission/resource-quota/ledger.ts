// Books what writes take from quotas, in the quotas' own status.
//
// L1. A quota's stored usage decides, so several servers cannot give away the same rest twice.
// L2. Claims that arrive while one write is on its way are booked together by the next: a burst costs few writes.
import type { ObjectChanger } from "../ports.js";
import { judge, type QuotaClaim, type ResourceQuota, type Verdict, withUsage } from "./charge.js";

interface Entry {
  readonly decide: (quota: ResourceQuota) => Verdict;
  readonly sign: 1 | -1;
  verdict: Verdict;
  readonly settle: (verdict: Verdict) => void;
  readonly fail: (error: unknown) => void;
}

const resourceQuotas = { group: "", resource: "resourcequotas" };

export class QuotaLedger {
  readonly #changer: ObjectChanger;
  readonly #waiting = new Map<string, Entry[]>();

  constructor(changer: ObjectChanger) {
    this.#changer = changer;
  }

  /** Books the claim unless the quota refuses it. A quota that is gone refuses nothing. */
  claim(quota: ResourceQuota, claim: QuotaClaim): Promise<Verdict> {
    return this.#enter(quota, (current) => judge(current, claim), 1);
  }

  /** Takes back what was booked for a write that is not made. */
  async giveBack(quota: ResourceQuota, verdict: Verdict): Promise<void> {
    await this.#enter(quota, () => verdict, -1);
  }

  #enter({ metadata }: ResourceQuota, decide: Entry["decide"], sign: 1 | -1): Promise<Verdict> {
    const { namespace = "", name = "" } = metadata ?? {};
    const key = `${namespace}/${name}`;
    return new Promise((settle, fail) => {
      const entry: Entry = { decide, sign, verdict: undefined, settle, fail };
      const waiting = this.#waiting.get(key);
      if (waiting !== undefined) {
        waiting.push(entry);
        return;
      }
      this.#waiting.set(key, [entry]);
      void this.#book(key, namespace, name);
    });
  }

  async #book(key: string, namespace: string, name: string): Promise<void> {
    for (;;) {
      const entries = this.#waiting.get(key) ?? [];
      if (entries.length === 0) {
        this.#waiting.delete(key);
        return;
      }
      this.#waiting.set(key, []);
      try {
        await this.#changer.change<ResourceQuota>(resourceQuotas, namespace, name, (stored) => {
          let quota = stored;
          for (const entry of entries) {
            entry.verdict = entry.decide(quota);
            if (entry.verdict !== undefined && "taken" in entry.verdict) quota = withUsage(quota, entry.verdict.taken, entry.sign);
          }
          return quota;
        });
        for (const { settle, verdict } of entries) settle(verdict);
      } catch (error) {
        for (const { fail } of entries) fail(error);
      }
    }
  }
}
