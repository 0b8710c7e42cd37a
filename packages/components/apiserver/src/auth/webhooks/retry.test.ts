import { newInternalError, newPlainError, newTooManyRequests } from "@lenj/apimachinery";
import { ManualClock } from "@lenj/base/testing";
import { callAgain } from "./retry.js";

const reset = new Error("Post: read ECONNRESET", { cause: Object.assign(new Error(), { code: "ECONNRESET" }) });

async function attempts(answers: readonly unknown[]): Promise<{ readonly made: number; readonly result: unknown }> {
  const clock = new ManualClock();
  let made = 0;
  const call = (): Promise<unknown> => {
    const answer = answers[Math.min(made, answers.length - 1)];
    made += 1;
    return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
  };
  let result: unknown;
  const over = callAgain({ call }, {}, {}, { clock, timeoutMs: 1, signal: new AbortController().signal }).then(
    (answer) => (result = answer),
    (error: unknown) => (result = error),
  );
  for (let n = 0; n < 50 && result === undefined; n += 1) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(5_000);
  }
  await over;
  return { made, result };
}

test("a webhook that is busy, broken for a moment or had gone is asked again, five times at most", async () => {
  expect(await attempts([newTooManyRequests("busy", 1), reset, "yes"])).toEqual({ made: 3, result: "yes" });
  const broken = newInternalError("broken");
  expect(await attempts([broken])).toEqual({ made: 5, result: broken });
  const refusal = newPlainError("no");
  expect(await attempts([refusal])).toEqual({ made: 1, result: refusal });
});
