import { ManualClock } from "@lenj/base";
import type { LabClient } from "@lenj/lab";
import { labEntries, readLastOutputs, restartEntries } from "./timeline.js";

it("leaves out what happened to the pods of other namespaces", async () => {
  const events = async function* () {
    for (const subject of ["pod/shop/web", "pod/other/web", "store-1"])
      yield { timeMs: 1, subject, code: "process-started", text: "started" };
  };
  const subjectsIn = async (namespace?: string) =>
    (await labEntries({ events } as unknown as LabClient, 0, [], namespace)).map(({ subject }) => subject);
  expect(await subjectsIn("shop")).toEqual(["pod/web", "store-1"]);
  expect(await subjectsIn()).toHaveLength(3);
});

it("notes the last exit of each container that was restarted during the run", () => {
  const lastState = { terminated: { exitCode: 137, reason: "OOMKilled", finishedAt: new Date(5_000).toISOString() } };
  const podsOf = (...counts: number[]) => {
    const containerStatuses = counts.map((restartCount, at) => ({ name: `c${at}`, restartCount, lastState }));
    return [{ metadata: { namespace: "shop", name: "db", uid: "1" }, status: { containerStatuses } }] as never;
  };
  expect(restartEntries(podsOf(1, 1), podsOf(1, 3), 2_000)).toEqual([
    {
      atMs: 3_999,
      subject: "pod/shop/db",
      text: "container c1 exited with code 137 (OOMKilled); 2 restarts by the end of the run",
      code: "container-crashed",
      isFault: false,
    },
  ]);
});

it.each([
  ["starting\nBad file format\n", '"Bad file format"'],
  ["panic: no \u001b page\n\nmain.main()\n", '"panic: no \\u001b page"'],
])("quotes why a container that is still down has failed: %j", async (log, quoted) => {
  const exited = (name: string, exitCode: number, ready = false, reason = "Error") => ({
    name,
    ready,
    lastState: { terminated: { exitCode, reason } },
  });
  const containerStatuses = [exited("failed", 255), exited("cut", 255, false, "Unknown"), exited("killed", 137), exited("back", 1, true)];
  const pods = [{ metadata: { namespace: "shop", name: "db" }, status: { containerStatuses } }];
  expect(await readLastOutputs(pods as never, { clock: new ManualClock(), kubectl: async () => log } as never, 5)).toEqual([
    { atMs: 5, subject: "pod/shop/db", text: `container failed logged before it exited: ${quoted}`, isFault: false },
  ]);
});
