import { delay, ManualClock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { changesOfLease, changesOfPod, changesOfSlice } from "./changes.js";
import { LogFollower } from "./log-follower.js";
import { LogStore } from "./log-store.js";

const textsOf = (changes: readonly { text: string }[]): string[] => changes.map(({ text }) => text);

it("tells a failover from the changes of a pod, its endpoints and a Lease", () => {
  const podOf = (role: string, ready: string, container: object): corev1.Pod => ({
    metadata: { labels: { role } },
    status: { conditions: [{ type: "Ready", status: ready }], containerStatuses: [{ name: "db", ...container } as never] },
  });
  const before = podOf("primary", "True", { containerID: "1", state: { running: {} } });
  const lastState = { terminated: { containerID: "1", exitCode: 3, reason: "Error" } };
  const after = podOf("replica", "False", { containerID: "2", state: { running: {} }, lastState });
  expect(changesOfPod(before, after)).toEqual([
    { text: "container db exited with code 3 (Error)", code: "container-crashed" },
    { text: "container db started" },
    { text: "label role changed from primary to replica" },
    { text: "is not Ready" },
  ]);
  expect(changesOfPod(after, after)).toEqual([]);
  const sliceOf = (primary: string) => ({
    addressType: "IPv4" as const,
    endpoints: ["a", "b"].map((name) => ({ addresses: [], targetRef: { name }, conditions: { ready: name === primary } })),
  });
  expect(textsOf(changesOfSlice(sliceOf("a"), sliceOf("b")))).toEqual(["no longer leads to a", "leads to b"]);
  expect(textsOf(changesOfLease({ spec: { holderIdentity: "a" } }, { spec: { holderIdentity: "b" } }))).toEqual(["is held by b, after a"]);
});

describe("a full store of logs", () => {
  it("keeps a rare line among repeated ones, and all of a quiet container", () => {
    const store = new LogStore(50_000);
    store.add("quiet", 0, "started");
    for (let n = 0; n < 10_000; n++) store.add("busy", n, n === 5_000 ? "demoting myself" : `request ${n} took ${n % 7} ms`);
    const { logs, omissions } = store.read(0);
    expect(logs.map(({ lines }) => lines)).toEqual([["started"], expect.arrayContaining(["demoting myself"])]);
    expect(omissions).toEqual([`${10_000 - Number(logs[1]?.lines.length)} lines of busy that repeat others, apart from their numbers`]);
  });

  it("stays within its size if no line repeats", () => {
    const store = new LogStore(50_000);
    for (let n = 0; n < 10_000; n++) store.add("busy", n, String.fromCodePoint(0x4e00 + n).repeat(20));
    const { logs, omissions } = store.read(0);
    expect(logs[0]?.lines.join("").length).toBeLessThan(50_000);
    expect([logs[0]?.timesMs.at(-1), omissions]).toEqual([9_999, [expect.stringMatching(/^the oldest \d+ lines of busy$/)]]);
  });
});

it("delivers each line once, across a broken stream, one that hangs, and a restart", async () => {
  const [clock, closed, lines] = [new ManualClock(), new AbortController(), [] as string[]];
  const line = (ms: number, text: string): string => `${new Date(ms).toISOString()} ${text}\n`;
  const first = [line(1_000, "a"), line(1_000, "b"), line(1_000, "c"), line(2_000, "last words")];
  const responses = [
    [first[0], first[1], "1970-01-01T00:00:0", "break"],
    [...first.slice(0, 3), "hang"],
    first,
    [line(3_000, "d"), "hang"],
  ];
  const paths: string[] = [];
  async function* respond(signal: AbortSignal): AsyncIterable<string> {
    for (const chunk of responses.shift() ?? []) {
      if (chunk === "hang") await delay(clock, 1e9, signal);
      if (chunk === "break") throw new Error("reset");
      yield String(chunk);
    }
  }
  const wait = async (): Promise<void> => {
    for (let count = 0; count < 10; count++) await new Promise(setImmediate).then(() => clock.advance(500));
  };
  const follower = new LogFollower(
    {
      path: "/log?container=c",
      sinceWallMs: 0,
      stream: async (path, signal) => (paths.push(path), respond(signal)),
      onLine: (_, text) => lines.push(text),
      clock,
      signal: closed.signal,
    },
    { containerID: "1", state: { running: {} } } as never,
  );
  await wait();
  follower.update({ containerID: "2", state: { running: {} }, lastState: { terminated: { containerID: "1" } } } as never);
  await wait();
  closed.abort();
  expect(lines).toEqual(["a", "b", "c", "last words", "d"]);
  expect(paths.map((path) => /(\w+)=true$/.exec(path)?.[1])).toEqual(["follow", "follow", "previous", "follow"]);
});
