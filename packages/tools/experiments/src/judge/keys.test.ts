import { Findings } from "./findings.js";
import { judgeKeys, type KeyedCall } from "./keys.js";

/** One letter each second: "r" and "w" succeed, "R" and "W" fail, "H" never returns. A fault lasts from 2 s to 4 s. */
function judge(keys: readonly string[], recoveryMsMax?: number, byProcess = false): string[] {
  const calls = keys.flatMap((text, key) =>
    [...text].flatMap((letter, at): KeyedCall | [] => {
      const call = {
        key: byProcess ? "" : `${key}`,
        process: byProcess ? `${key}` : "0",
        f: /r/i.test(letter) ? ("read" as const) : ("add" as const),
        atMs: at * 1_000,
        tookMs: letter === "H" ? 9_000 : 10,
      };
      return letter === " " ? [] : { ...call, isOpen: letter === "H", ...(letter < "a" && { error: "timeout" }) };
    }),
  );
  const found = new Findings();
  const disturbances = { spans: [{ name: "f", fromMs: 2_000, untilMs: 4_000 }], firstMs: 2_000 };
  judgeKeys(
    "c",
    calls.sort((a, b) => a.atMs - b.atMs),
    recoveryMsMax ? { recoveryMsMax } : {},
    found,
    disturbances,
  );
  return [
    ...found.violations.map(({ text }) => `BROKEN ${text}`),
    ...found.inconclusive.map((text) => `UNPROVEN ${text}`),
    ...found.notChecked,
  ];
}

const sound = "wrwrwrwrwrwr";

it.each<[string, string, number | undefined, RegExp[]]>([
  ["a locked key", "wrW    R    W", 5_000, [/^BROKEN operations of client c on key .*1.* failed for 8.0 s/, /1 key/]],
  ["a read-only key", "wrWrWrWrWrWr", 5_000, [/^BROKEN add operations .* failed for 6.0 s/]],
  ["a key that has not recovered", "wrWrWrWrWrWr", undefined, [/^UNPROVEN add operations .* still failing/]],
  ["a key that recovered in time", "wrWRWRWRwr", 5_000, []],
  ["a key that failed only during the fault", "wrWW      r", 1_000, []],
  ["one failure long after the fault", "wr   r    W", 1_000, []],
  ["a key whose last operation hangs", "wrH", 5_000, [/^UNPROVEN 1 operation .* never returned/, /^UNPROVEN .* blocked/, /1 key/]],
  ["a lost connection, while others use the key", "wrH  wr", 1_000, [/^UNPROVEN 1 operation .* never returned/]],
  ["a key that is not read again", "wr", undefined, [/whether 1 key of client c survived/]],
])("judges %s", (_, key, recoveryMsMax, expected) => {
  expect(judge([sound, key], recoveryMsMax)).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

it.each([
  ["wrW  W   W", [expect.stringMatching(/^UNPROVEN all 2 operations of process 1 /)]],
  ["wrW  W   w", []],
])("judges a process that does %s, beside a sound one", (process, expected) => {
  expect(judge([sound, process], 5_000, true)).toEqual(expected);
});

it.each([
  [{ 0: "write", 5: "read" }, "no later read"],
  [{ 0: "write", 10: "write", 11: "read" }, "overwritten before a read"],
  [{ 0: "write", 10: "read" }, undefined],
])("says whether the operations %j show that a key survived a step from 2 to 9", (operations, reason) => {
  const calls = Object.entries(operations).map(([at, f]) => ({
    atMs: Number(at),
    tookMs: 0,
    f: f as "read",
    key: "a",
    process: "0",
    isOpen: false,
  }));
  const found = new Findings();
  judgeKeys("c", calls, {}, found, { spans: [{ name: "rollout", fromMs: 2, untilMs: 9 }], firstMs: 2 });
  expect(found.notChecked).toEqual(reason ? [expect.stringContaining(reason)] : []);
});
