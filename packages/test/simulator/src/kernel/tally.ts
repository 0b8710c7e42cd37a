/** Sums up what many runs counted, by name. */
export class Tally {
  readonly #counts = new Map<string, number>();

  add(counts: Readonly<Record<string, number>> = {}): void {
    for (const [name, count] of Object.entries(counts)) this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }

  /** "kill:all 12, pause 3", or nothing. */
  toString(): string {
    return [...this.#counts].map(([name, count]) => `${name} ${count}`).join(", ");
  }
}
