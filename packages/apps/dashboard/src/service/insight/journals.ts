// Follows one kind of journal, while a page shows it.
//
// J1. Entries that were read are kept when their process dies, whose journal is only in its memory.
// J2. A process that does not respond does not delay the others.
import { delay, getOrInsert, messageOf } from "@lenj/base";
import type { Timed } from "@lenj/base/journal";
import type { CallContext } from "../../protocol/dispatcher.js";
import { type JournalBatch, type JournalSelection, journalEntriesMax } from "../../protocol/insight.js";
import type { ReadAccess } from "../access.js";

const pollMs = 500;

interface Copy<Entry> {
  entries: Timed<Entry>[];
  /** Including the dropped entries. */
  count: number;
  cursor: string;
  problem: string;
  reading?: Promise<void> | undefined;
}

export class Journals<Entry extends object> {
  readonly #copies = new Map<string, Copy<Entry>>();

  constructor(readonly access: Pick<ReadAccess, "lab" | "realClock">) {}

  async stream({ processes, uid }: JournalSelection, context: CallContext<JournalBatch<Entry>>): Promise<void> {
    await Promise.all(processes.map((name) => this.#follow(name, uid, context)));
  }

  async #follow(name: string, uid: string | undefined, { signal, emit }: CallContext<JournalBatch<Entry>>): Promise<never> {
    const copy = getOrInsert(this.#copies, name, () => ({ entries: [], count: 0, cursor: "", problem: "" }));
    let sent: { readonly count: number; readonly problem?: string } = { count: 0 };
    for (;;) {
      copy.reading ??= this.#read(name, copy).finally(() => (copy.reading = undefined));
      await copy.reading;
      const { count, problem } = copy;
      const added = count === sent.count ? [] : copy.entries.slice(sent.count - count);
      const entries = uid === undefined ? added : added.filter((entry) => "uid" in entry && entry.uid === uid);
      if (entries.length > 0 || problem !== sent.problem) emit({ process: name, entries, problem });
      sent = { count, problem };
      await delay(this.access.realClock, pollMs, signal);
    }
  }

  async #read(name: string, copy: Copy<Entry>): Promise<void> {
    try {
      const { entries, cursor } = await this.access.lab.readJournal(name, copy.cursor);
      if (entries.length > 0) copy.entries = [...copy.entries, ...(entries as Timed<Entry>[])].slice(-journalEntriesMax);
      copy.count += entries.length;
      copy.cursor = cursor;
      copy.problem = "";
    } catch (error) {
      copy.problem = messageOf(error);
    }
  }
}
