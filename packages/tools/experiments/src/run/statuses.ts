// Checks the statuses of HTTP responses. A redirect succeeds by default, but one that is new may lead to an error page.
import { getOrInsert } from "@lenj/base";
import { isExpectedStatus } from "./requests.js";

const lastCount = 3;

export class Statuses {
  /** By load or URL, of those without a list of statuses. */
  readonly #seen = new Map<string, { readonly first: number; last: number[] }>();

  /** Throws unless the status is expected. */
  check(subject: string, status: number, expected: readonly number[] | undefined): void {
    if (!isExpectedStatus(status, expected)) throw new Error(`status ${status}`);
    if (expected !== undefined) return;
    const seen = getOrInsert(this.#seen, subject, () => ({ first: status, last: [] }));
    seen.last = [...seen.last, status].slice(-lastCount);
  }

  describeNewRedirects(): string[] {
    return [...this.#seen].flatMap(([subject, { first, last }]) =>
      first < 300 && last.every((status) => status >= 300)
        ? `${subject.replace(/\/\/[^/]*@/, "//")} responded with ${first} at first, and with ${last.at(-1)} in the end. List in \`status\` what counts as a success.`
        : [],
    );
  }
}
