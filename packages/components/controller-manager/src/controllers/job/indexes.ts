// Completion indexes of an Indexed Job, as sets that print compactly ("0,3-7,9"), and how a pod carries its own. Pure.
// Source: pkg/controller/job/indexed_job_utils.go.
import type { batchv1, corev1 } from "@lenj/proto/k8s";

export const INDEX_ANNOTATION = "batch.kubernetes.io/job-completion-index";

interface Interval {
  readonly first: number;
  readonly last: number;
}

/** In ascending order, with gaps between the intervals: a million indexes cost what their gaps do. */
export class IndexSet {
  readonly intervals: readonly Interval[];

  private constructor(intervals: readonly Interval[]) {
    this.intervals = intervals;
  }

  static readonly empty: IndexSet = new IndexSet([]);

  static of(indexes: Iterable<number>): IndexSet {
    return IndexSet.#joined([...indexes].map((index) => ({ first: index, last: index })));
  }

  /** What cannot be read, or is not below `limit`, is left out. */
  static parse(text: string | undefined, limit: number): IndexSet {
    const intervals = (text ?? "").split(",").flatMap((part) => {
      const match = /^(\d+)(?:-(\d+))?$/.exec(part);
      const first = Number(match?.[1]);
      const last = Math.min(Number(match?.[2] ?? first), limit - 1);
      return match === null || first >= limit || last < first ? [] : [{ first, last }];
    });
    return IndexSet.#joined(intervals);
  }

  static #joined(intervals: Interval[]): IndexSet {
    const joined: Interval[] = [];
    for (const { first, last } of intervals.sort((a, b) => a.first - b.first)) {
      const before = joined.at(-1);
      if (before === undefined || first > before.last + 1) joined.push({ first, last });
      else if (last > before.last) joined[joined.length - 1] = { first: before.first, last };
    }
    return new IndexSet(joined);
  }

  get size(): number {
    return this.intervals.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  }

  has(index: number): boolean {
    return this.intervals.some(({ first, last }) => first <= index && index <= last);
  }

  union(other: IndexSet): IndexSet {
    return IndexSet.#joined([...this.intervals, ...other.intervals]);
  }

  countCommon(other: IndexSet): number {
    return this.intervals
      .flatMap((mine) => other.intervals.map((theirs) => Math.min(mine.last, theirs.last) - Math.max(mine.first, theirs.first) + 1))
      .reduce((sum, overlap) => sum + Math.max(0, overlap), 0);
  }

  /** The first `count` numbers below `limit` that are not in the set. */
  firstAbsent(count: number, limit: number): number[] {
    const absent: number[] = [];
    let candidate = 0;
    for (const { first, last } of [...this.intervals, { first: limit, last: limit }]) {
      for (; candidate < Math.min(first, limit) && absent.length < count; candidate += 1) absent.push(candidate);
      candidate = Math.max(candidate, last + 1);
    }
    return absent;
  }

  toString(): string {
    return this.intervals
      .map(({ first, last }) => (first === last ? `${first}` : `${first}${last === first + 1 ? "," : "-"}${last}`))
      .join(",");
  }
}

export function isIndexed({ spec }: batchv1.Job): boolean {
  return spec?.completionMode === "Indexed";
}

/** Undefined: the pod says none, or nonsense. */
export function indexOf({ metadata }: corev1.Pod): number | undefined {
  const text = metadata?.annotations?.[INDEX_ANNOTATION] ?? "";
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}

export function indexesOf(pods: readonly corev1.Pod[]): IndexSet {
  return IndexSet.of(pods.map(indexOf).filter((index) => index !== undefined));
}
