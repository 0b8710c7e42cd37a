import { judgeClient } from "./clients.js";
import { Findings } from "./findings.js";

// "+" is an acknowledged add, "?" one with an unknown outcome, and a digit a read.
it.each([
  ["+?2+2", "inconclusive", "may show lost writes"],
  ["++1?2", "inconclusive", "may show lost writes"],
  ["++12", undefined, ""],
  ["++?2", "notChecked", "made up for lost ones"],
] as const)("judges the counter %s when stale reads are allowed", (text, list, expected) => {
  const lines = [...text].flatMap((letter) => {
    const operation = /\d/.test(letter) ? { f: "read", value: Number(letter) } : { f: "add", value: 1 };
    return ["invoke", letter === "?" ? "unknown" : "ok"].map((type) => JSON.stringify({ type, ...operation }));
  });
  const found = new Findings();
  const client = { name: "c", model: "counter", lines, timesMs: [...lines.keys()] } as const;
  judgeClient(client, { allowsStaleReads: true }, found, { spans: [], firstMs: Infinity }, () => false);
  expect(found).toMatchObject({
    violations: [],
    inconclusive: [],
    notChecked: [],
    ...(list && { [list]: [expect.stringContaining(expected)] }),
  });
});
