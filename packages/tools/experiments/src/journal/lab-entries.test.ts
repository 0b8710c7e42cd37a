import { ManualClock } from "@lenj/base";
import { readLastOutputs } from "./lab-entries.js";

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
