import type { RequestRecord } from "../record.js";
import { Findings } from "./findings.js";
import { doubtOverload, judgeAtRate } from "./rate.js";
import { judgeSeries } from "./series.js";

type Part = [count: number, call: Partial<RequestRecord>];
const [ok, failed, unsent] = [
  {},
  { error: "status 500" },
  { error: "not sent: 500 earlier requests have no response yet", isUnsent: true },
];

it.each<[string, Part[], string]>([
  ["a full load", [[1_000, ok]], "met"],
  [
    "a few skipped requests",
    [
      [950, ok],
      [1, { skipped: 49 }],
    ],
    "noted",
  ],
  ["half of the load", [[500, { skipped: 1 }]], "unproven"],
  [
    "an outage that skipped requests would have made too long",
    [
      [920, ok],
      [40, { ...failed, skipped: 1 }],
    ],
    "unproven",
  ],
  [
    "an outage that skipped requests would have outweighed",
    [
      [49, failed],
      [880, ok],
      [1, { skipped: 70 }],
    ],
    "unproven",
  ],
  [
    "an outage at any rate",
    [
      [250, { skipped: 1 }],
      [250, { ...failed, skipped: 1 }],
    ],
    "violated",
  ],
  [
    "requests that waited for slow successes",
    [
      [500, ok],
      [300, unsent],
      [200, ok],
    ],
    "unproven",
  ],
  [
    "requests that waited until the end",
    [
      [500, ok],
      [300, unsent],
    ],
    "unproven",
  ],
  [
    "requests that waited for failures",
    [
      [300, ok],
      [40, failed],
      [300, unsent],
      [200, ok],
    ],
    "violated",
  ],
])("judges %s", (_, parts, outcome) => {
  const calls = parts.flatMap(([count, call]) => Array(count).fill(call)).map((call, atMs) => ({ atMs, tookMs: 1, ...call }));
  const [found, quiet] = [new Findings(), { spans: [], firstMs: Number.POSITIVE_INFINITY }];
  judgeAtRate({ name: "web", calls }, "requests", found, quiet, (series, own) =>
    judgeSeries(series, "requests", { availabilityPercentMin: 95 }, own, quiet),
  );
  const outcomes = { violated: found.violations, unproven: found.inconclusive, noted: found.notChecked, met: [""] };
  expect(Object.entries(outcomes).find(([, some]) => some.length > 0)?.[0]).toBe(outcome);
});

it.each([
  [100, ["requests to web: availability", "client db: consistency"]],
  [101, ["client db: consistency"]],
])("with %d of 1000 controls slow, keeps the violations %j", (count, kept) => {
  const calls = Array.from({ length: 1_000 }, (_, atMs) => ({ atMs, tookMs: atMs < count ? 26 : 25 }));
  const [found, bound] = [new Findings(), { expected: "", isMet: false, findings: [{ atMs: 0, text: "" }] }];
  found.measure("requests to web", "availability", "", bound);
  found.measure("client db", "consistency", "", bound);
  doubtOverload(calls, found, { spans: [], firstMs: 0 });
  expect(found.violations.map(({ check }) => check)).toEqual(kept);
  expect(found.inconclusive.length > 0).toBe(kept.length === 1);
});
