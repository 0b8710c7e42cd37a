import { describeCleared, describeFault, faultTypes, isLasting } from "@lenj/faults";
import { exampleFault } from "@lenj/lab/testing";
import { formatDistance, kindOf, tellStory } from "./story.js";

const record = `2026-01-01T10:00:00.000Z  lab                   starts
2026-01-01T10:00:01.000Z  store-1               started
2026-01-01T10:00:02.000Z  store-2               started
2026-01-01T10:00:30.000Z  lab                   is ready
2026-01-01T10:01:00.000Z  store-1               killed with SIGKILL; it is started again
2026-01-01T10:01:00.010Z  store-1               ended (SIGKILL, as asked); starts again in 100 ms
2026-01-01T10:01:00.120Z  store-1               started
2026-01-01T10:01:01.500Z  store-3               is the store leader in term 4
2026-01-01T10:02:00.000Z  node-2                powered off
2026-01-01T10:02:01.000Z  store-2               paused until \`lenj resume store-2\`
2026-01-01T10:02:16.000Z  node-2                is not Ready any more
`;
const happenings = record
  .trimEnd()
  .split("\n")
  .map((line) => {
    const [at = "", subject = "", text = ""] = line.split(/ {2,}/);
    return { atMs: Date.parse(at), subject, text };
  });

describe("the story of a lab", () => {
  const chapters = tellStory(happenings).map(({ begin, kind, answers }) => [
    `${begin.subject} ${begin.text.split(/[ ;]/)[0]}`,
    kind,
    answers.map(({ subject, text, afterMs }) => `${afterMs} ${subject} ${text}`),
  ]);

  it("tells what followed from each fault, and how much later", () =>
    expect(chapters).toEqual([
      ["lab starts", "other", ["2000 store-1, store-2 started", "30000 lab is ready"]],
      ["store-1 killed", "fault", ["120 store-1 started", "1500 store-3 is the store leader in term 4"]],
      ["node-2 powered", "fault", ["16000 node-2 is not Ready any more"]],
      ["store-2 paused", "fault", []],
    ]));

  it.each([
    ["store-1", "deployment/web", "scaled up replica set web-1 from 0 to 1", 1_000],
    ["store-1", "node-2", "is not Ready any more", 1_000],
    ["store-1", "store-2", "is the store leader in term 9", 300_000],
    ["node-2/proxy", "node-2", "is not Ready any more", 1_000],
    ["node-1", "node-10/kubelet", "started", 1_000],
    ["scheduler-1", "store-2", "is the store leader in term 9", 1_000],
    ["pod/default/a", "pod/b", "is being evicted from its node", 1_000],
  ])("does not blame a fault on %s when %s %s", (target, subject, text, atMs) => {
    const events = [
      { atMs: 0, subject: target, text: "killed with SIGKILL" },
      { atMs, subject, text },
    ];
    expect(tellStory(events)).toMatchObject(events.map((begin) => ({ begin, answers: [] })));
  });

  it.each(faultTypes)("recognizes the %s fault and its end", (type) => {
    const fault = exampleFault(type, "node-1");
    const kinds = [describeFault(fault), describeCleared(fault)].map((text) => kindOf({ atMs: 0, subject: "node-1", text }));
    expect(kinds).toEqual(["fault", isLasting(fault) || type === "kill" ? "repair" : "fault"]);
  });

  it("gives distances as people say them", () =>
    expect([412, 1_480, 16_400, 600_000].map(formatDistance)).toEqual(["412 ms", "1.5 s", "16 s", "10 min"]));
});
