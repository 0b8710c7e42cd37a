import { formatTime } from "@lenj/apimachinery";
import type { Plan } from "@lenj/controller-runtime";
import { formatProblem } from "./fields.js";
import { apiVersion, pauseAnnotation } from "./kinds.js";
import { readChaos, type Schedule } from "./read.js";
import { type ObservedSchedule, planSchedule } from "./schedule-plan.js";
import { scheduleOffsets } from "./schedule-times.js";

const noonMs = Date.UTC(2030, 0, 1, 12);
const at = (seconds: number): string => formatTime(noonMs + seconds * 1_000);
const podChaos = { action: "pod-failure", mode: "one", selector: {}, duration: "70s" };
const manifest = (spec: object, metadata: object = {}): object => ({
  apiVersion,
  kind: "Schedule",
  metadata: { namespace: "shop", name: "s", uid: "1", creationTimestamp: at(0), ...metadata },
  spec: { schedule: "* * * * *", type: "PodChaos", podChaos, ...spec },
});

it.each<[object, number[]]>([
  [{}, [60, 130, 200]],
  [{ concurrencyPolicy: "Allow" }, [60, 120, 180, 240]],
  [{ startingDeadlineSeconds: 5 }, [60, 180]],
  [{ schedule: "@every 100s", startingDeadlineSeconds: 5 }, [100, 200]],
  [{ podChaos: { ...podChaos, duration: undefined } }, [60]],
  [{ podChaos: { ...podChaos, action: "pod-kill" }, schedule: "0,45 */2 * * * *" }, [45, 120, 165, 240]],
  [{ schedule: "CRON_TZ=Asia/Tokyo 2 21 * * *" }, [120]],
])("a Schedule with %j starts after %j seconds", (spec, seconds) => {
  const offsets = scheduleOffsets(readChaos(manifest(spec)).resource as Schedule, noonMs + 300, 250_000);
  expect(offsets.map((ms) => ms / 1_000)).toEqual(seconds);
});

it.each<[object, string]>([
  [{ schedule: "61 * * * *" }, "spec.schedule must be a cron schedule"],
  [{ type: "Workflow" }, "spec.type Workflow is not supported"],
  [{ type: "IOChaos" }, "spec.ioChaos is required"],
  [{ podChaos: { ...podChaos, mode: "some" } }, "spec.podChaos.mode must be one of"],
])("a Schedule with %j is refused", (spec, message) =>
  expect(readChaos(manifest(spec)).problems?.map(formatProblem)[0]).toContain(message),
);

describe("planSchedule()", () => {
  const run = (name: string, seconds: number, desiredPhase: string): object => ({
    apiVersion,
    kind: "PodChaos",
    metadata: { name, creationTimestamp: at(seconds) },
    spec: podChaos,
    status: { experiment: { desiredPhase } },
  });
  const plan = (object: object, ...runs: object[]): Plan =>
    planSchedule({ object, runs, nowMs: noonMs + 610_000 } as unknown as ObservedSchedule);
  const writes = ({ actions = [] }: Plan): string[] => actions.map(({ verb, object }) => `${verb} ${object.metadata?.name}`);

  it("makes up for the latest missed run only, and only once", () => {
    const object = manifest({ concurrencyPolicy: "Allow" });
    const first = plan(object);
    expect([writes(first), first.requeueAfterMs]).toEqual([[expect.stringMatching(/^create s-\w{5}$/)], 50_000]);
    const again = plan(object, run(first.actions?.[0]?.object.metadata?.name ?? "", 610, "Run"));
    expect([writes(again), again.status?.(undefined, [])]).toMatchObject([[], { time: at(600) }]);
  });

  it("waits for a running run, and deletes the oldest finished ones", () => {
    const planned = plan(manifest({ historyLimit: 1 }), run("c", 180, "Stop"), run("a", 60, "Run"), run("b", 120, "Stop"));
    expect([writes(planned), planned.events]).toMatchObject([["delete b"], [{ reason: "Forbid" }]]);
    expect(planned.status?.(undefined, [])).not.toHaveProperty("time");
  });

  it("keeps no finished run without a limit, but the due one until the status has it", () => {
    const due = plan(manifest({})).actions?.[0]?.object.metadata?.name ?? "";
    expect(writes(plan(manifest({}), run("a", 60, "Stop"), run(due, 600, "Stop")))).toEqual(["delete a"]);
  });

  it("deletes no newer run in place of an old one that still runs", () =>
    expect(writes(plan(manifest({ historyLimit: 1 }), run("a", 60, "Run"), run("b", 120, "Stop")))).toEqual([]));

  it("pauses its runs and starts none", () => {
    const paused = manifest({ concurrencyPolicy: "Allow" }, { annotations: { [pauseAnnotation]: "true" } });
    expect(writes(plan(paused, run("a", 590, "Run")))).toEqual(["patch a"]);
  });
});
