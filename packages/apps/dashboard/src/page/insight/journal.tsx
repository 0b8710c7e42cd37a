import type { Timed } from "@lenj/base/journal";
import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { type JournalBatch, type JournalStream, journalEntriesMax } from "../../protocol/insight.js";
import { useCluster, useStream } from "../app/hooks.js";
import { Notice } from "../ui/basics.js";

interface Collected<Entry> {
  readonly entries: readonly (Timed<Entry> & { readonly process: string })[];
  /** Of each process that has been read. */
  readonly problems: Readonly<Record<string, string>>;
}

export interface JournalState<Entry> {
  readonly entries: Collected<Entry>["entries"];
  readonly problems: readonly string[];
  readonly isLoading: boolean;
}

const nothing = { entries: [], problems: {} };

/** Follows the journals of all processes of a kind. */
export function useJournal<Entry>(stream: JournalStream<Entry>, kind: string, uid?: string): JournalState<Entry> {
  const { status } = useCluster();
  const names = useComputed(() => status.value?.processes.flatMap((one) => (one.kind === kind ? [one.name] : [])).join()).value;
  const { value } = useStream(stream, { processes: names ? names.split(",") : [], uid }, collect<Entry>, nothing);
  const problems = Object.values(value.problems);
  return { entries: value.entries, problems: problems.filter((text) => text !== ""), isLoading: problems.length === 0 && names !== "" };
}

function collect<Entry>(known: Collected<Entry>, { process: name, entries, problem }: JournalBatch<Entry>): Collected<Entry> {
  const problems = { ...known.problems, [name]: problem };
  const all = [...known.entries, ...entries.map((entry) => ({ ...entry, process: name }))];
  return { entries: all.slice(-journalEntriesMax * Object.keys(problems).length), problems };
}

export const JournalProblems = ({ problems }: Pick<JournalState<unknown>, "problems">): JSX.Element | null =>
  problems.length === 0 ? null : <Notice tone="warn">{problems.join(". ")}. This view may be incomplete.</Notice>;

/** "+35 ms", or "-1.2 s". */
export function formatOffset(ms: number): string {
  const size = Math.abs(ms);
  return `${ms < 0 ? "-" : "+"}${size < 1_000 ? `${Math.round(size)} ms` : `${(size / 1_000).toFixed(1)} s`}`;
}
