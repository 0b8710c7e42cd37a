// Whether the data of a source is current. Pure.
//
// F1. A stream is live only while its call is open and has delivered. A service that cannot keep one current ends it with an error.
// F2. What is built from several sources is as fresh as the worst of them.

export type Freshness =
  | { readonly state: "loading" | "live" }
  /** `sinceMs` is when the data was last current, on the viewer's clock. Without it, there is no data. */
  | { readonly state: "stale"; readonly reason: string; readonly sinceMs?: number | undefined }
  /** The data will not change again. */
  | { readonly state: "gone"; readonly reason: string };

export const loading: Freshness = { state: "loading" };
export const live: Freshness = { state: "live" };

const worstFirst: readonly Freshness["state"][] = ["gone", "stale", "loading"];

/** The reason is that of the first of the worst sources, so list a source before those that depend on it. */
export function worstOf(sources: readonly Freshness[]): Freshness {
  const [worst = live] = worstFirst.flatMap((wanted) => sources.filter(({ state }) => state === wanted));
  if (worst.state !== "stale") return worst;
  const times = sources.flatMap((source) => (source.state === "stale" ? (source.sinceMs ?? []) : []));
  return { ...worst, sinceMs: times.length === 0 ? undefined : Math.min(...times) };
}

/** The state after a failure. Further failures change only the reason. */
export function failed(previous: Freshness, reason: string, nowMs: number): Freshness {
  return {
    state: "stale",
    reason,
    sinceMs: previous.state === "stale" ? previous.sinceMs : previous.state === "loading" ? undefined : nowMs,
  };
}
