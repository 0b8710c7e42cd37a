// Runs one costly probe at a time for each subject, and reuses a recent success.

/** Resolves with why it failed, or with undefined. */
type Probe = () => Promise<string | undefined>;

interface Attempt {
  readonly setting: string;
  readonly result: Promise<string | undefined>;
  ended?: { readonly atMs: number; readonly isSuccess: boolean };
}

export class RecentProbes {
  readonly #latest = new Map<string, Attempt>();

  constructor(private readonly monotonicMs: () => number) {}

  /** `setting` describes what the result depends on: a result of another setting proves nothing. */
  run(subject: string, setting: string, ageMsMax: number, probe: Probe): Promise<string | undefined> {
    const latest = this.#latest.get(subject);
    const isCurrent = ({ ended }: Attempt): boolean =>
      ended === undefined || (ended.isSuccess && this.monotonicMs() - ended.atMs < ageMsMax);
    if (latest?.setting === setting && isCurrent(latest)) return latest.result;
    const attempt: Attempt = {
      setting,
      result: Promise.resolve(latest?.result)
        .then(probe)
        .catch((error: Error) => error.message)
        .then((reason) => {
          attempt.ended = { atMs: this.monotonicMs(), isSuccess: reason === undefined };
          return reason;
        }),
    };
    this.#latest.set(subject, attempt);
    return attempt.result;
  }
}
