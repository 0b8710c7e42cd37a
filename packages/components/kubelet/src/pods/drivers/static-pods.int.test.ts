import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { SystemClock, silentLogger } from "@lenj/base";
import { container, pod } from "../../testing/pod-fixtures.js";
import { StaticPods } from "./static-pods.js";

it("runs the last of the files that name a pod, even a backup", async () => {
  const path = mkdtempSync(`${tmpdir()}/manifests-`);
  for (const [file, name] of Object.entries({ "web.json": "edited", "web.json~": "backup" }))
    writeFileSync(`${path}/${file}`, JSON.stringify({ ...pod({ containers: [container(name)] }), metadata: { name: "web" } }));
  const source = new StaticPods({ path, intervalMs: 60_000, nodeName: "n1", clock: new SystemClock(), logger: silentLogger });
  const stop = new AbortController();
  await new Promise((resolve) => {
    const run = (_: string, task: (signal: AbortSignal) => Promise<void>): void => resolve(task(stop.signal));
    source.start({ run } as never, { onPod: () => stop.abort(), onGone: () => undefined });
  });
  rmSync(path, { recursive: true });
  expect(source.all().map(({ spec }) => spec?.containers[0]?.name)).toEqual(["backup"]);
}, 60_000);
