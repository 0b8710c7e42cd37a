// Checks the statuses of HTTP responses. A redirect succeeds by default, but one that is new may lead to an error page.
import { getOrInsert } from "@lenj/base";
import { isExpectedStatus } from "./requests.js";

const keptCount = 30;

/** "22332" */
const classesOf = (statuses: readonly number[]): string => statuses.map((status) => Math.floor(status / 100)).join("");

export class StatusError extends Error {
  constructor(readonly status: number) {
    super(`status ${status}`);
  }
}

export class Statuses {
  /** By load or URL, of those without a list of statuses. */
  readonly #seen = new Map<string, { readonly first: number[]; last: number[] }>();

  /** Throws unless the status is expected. */
  check(subject: string, status: number, expected: readonly number[] | undefined): void {
    if (!isExpectedStatus(status, expected)) throw new StatusError(status);
    if (expected !== undefined) return;
    const seen = getOrInsert(this.#seen, subject, () => ({ first: [] as number[], last: [] }));
    if (seen.first.length < keptCount) seen.first.push(status);
    seen.last = [...seen.last, status].slice(-keptCount);
  }

  describeNewRedirects(): string[] {
    return [...this.#seen].flatMap(([subject, { first, last }]) => {
      const isAlways = /^2/.test(classesOf(first)) && /333$/.test(classesOf(last));
      // As when only some of the pods redirect.
      const isOften = /^2{10}/.test(classesOf(first)) && /32+3+2{0,9}$/.test(classesOf(last));
      const end = `${isAlways ? "" : "partly "}with ${last.findLast((status) => status >= 300)} in the end`;
      return isAlways || isOften
        ? `${subject.replace(/\/\/[^/]*@/, "//")} responded with ${first[0]} at first, and ${end}. List in \`status\` what counts as a success.`
        : [];
    });
  }
}
