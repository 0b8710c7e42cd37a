// Health and metrics of the lab's processes. `fetch` would cost the supervisor 10 MB, and a start a third of a second.
import { get } from "node:http";
import { text } from "node:stream/consumers";

const answerMsMax = 1_000;

/** Undefined unless it is answered with 200, in time. */
export function readPage(url: string, allowanceMs = 0): Promise<string | undefined> {
  return new Promise((resolve) => {
    get(url, { signal: AbortSignal.timeout(answerMsMax + allowanceMs) }, (answer) => {
      text(answer).then(
        (page) => resolve(answer.statusCode === 200 ? page : undefined),
        () => resolve(undefined),
      );
    }).on("error", () => resolve(undefined));
  });
}
