import type { EventCode } from "@lenj/lab";
import { formatDistance, tellStory } from "./story.js";

const record = `2026-01-01T10:00:00.000Z  lab-starting          lab                   starts
2026-01-01T10:00:01.000Z  process-started       store-1               started
2026-01-01T10:00:02.000Z  process-started       store-2               started
2026-01-01T10:00:30.000Z  lab-ready             lab                   is ready
2026-01-01T10:01:00.000Z  fault-injected        store-1               killed with SIGKILL; it is started again
2026-01-01T10:01:00.010Z  process-stopped       store-1               ended (SIGKILL, as asked); starts again in 100 ms
2026-01-01T10:01:00.120Z  process-started       store-1               started
2026-01-01T10:01:01.500Z  store-leader-elected  store-3               is the store leader in term 4
2026-01-01T10:02:00.000Z  fault-injected        node-2                powered off
2026-01-01T10:02:01.000Z  fault-injected        store-2               paused until \`lenj resume store-2\`
2026-01-01T10:02:16.000Z  node-not-ready        node-2                is not Ready any more
`;
const happenings = record
  .trimEnd()
  .split("\n")
  .map((line) => {
    const [at = "", code, subject = "", text = ""] = line.split(/ {2,}/);
    return { atMs: Date.parse(at), code: code as EventCode, subject, text };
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

  it.each<[string, string, EventCode, number]>([
    ["store-1", "deployment/web", "object-changed", 1_000],
    ["store-1", "node-2", "node-not-ready", 1_000],
    ["store-1", "store-2", "store-leader-elected", 300_000],
    ["node-2/proxy", "node-2", "node-not-ready", 1_000],
    ["node-1", "node-10/kubelet", "process-started", 1_000],
    ["scheduler-1", "store-2", "store-leader-elected", 1_000],
    ["pod/default/a", "pod/b", "object-changed", 1_000],
  ])("does not blame a fault on %s for %s and its %s", (target, subject, code, atMs) => {
    const events = [
      { atMs: 0, code: "fault-injected", subject: target, text: "killed with SIGKILL" },
      { atMs, code, subject, text: "changed" },
    ] as const;
    expect(tellStory(events)).toMatchObject(events.map((begin) => ({ begin, answers: [] })));
  });

  it("goes by an event's code, whatever its text", () => {
    const codes = ["fault-injected", "fault-cleared", "repaired", undefined] as const;
    const events = codes.map((code, atMs) => ({ atMs, code, subject: "node-1", text: "killed" }));
    expect(tellStory(events).map(({ kind }) => kind)).toEqual(["fault", "repair", "repair", "other"]);
  });

  it("gives distances as people say them", () =>
    expect([412, 1_480, 16_400, 600_000].map(formatDistance)).toEqual(["412 ms", "1.5 s", "16 s", "10 min"]));
});
