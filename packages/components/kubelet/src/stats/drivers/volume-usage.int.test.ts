import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { ManualClock } from "@lenj/base/testing";
import { pod } from "../../testing/pod-fixtures.js";
import { readLogUsage } from "./pod-usage.js";
import { volumeMeter } from "./volume-usage.js";

let path: string;
beforeAll(() => {
  path = mkdtempSync(`${tmpdir()}/usage-`);
  for (const name of ["0.log", "0.log.1"]) writeFileSync(`${path}/${name}`, "x".repeat(65_536));
});
afterAll(() => rmSync(path, { recursive: true }));

it("measures all volumes but hostPaths, and counts those on the node's disk as ephemeral storage", async () => {
  const volumes = [
    { name: "scratch", emptyDir: {} },
    { name: "settings", configMap: {} },
    { name: "key", secret: {} },
    { name: "host", hostPath: { path } },
    ...["local", "folder"].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  ];
  const meter = volumeMeter(
    { get: (_, name) => ({ path, isLocal: name === "local" }) },
    { measure: async () => new Map() },
    new ManualClock(),
  );
  expect(await meter.all(pod({ volumes }))).toMatchObject([
    { name: "scratch", inodesUsed: 3, capacityBytes: expect.any(Number) },
    { name: "settings" },
    { name: "key", isEphemeralStorage: false },
    { name: "local", claim: { name: "local" } },
  ]);
  expect((await meter.ephemeral(pod({ volumes }))).map(({ name }) => name)).toEqual(["scratch", "settings"]);
});

it("counts a container's rotated logs", async () => expect(await readLogUsage(`${path}/0.log`, 0)).toMatchObject({ inodesUsed: 2 }));
