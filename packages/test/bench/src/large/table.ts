// `npm run bench -- large`: the longest latency of small reads and writes while the API server handles a large request.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { boolFlag, floatFlag, stringFlag } from "@lenj/component-base";
import { note } from "../aims.js";
import { createCredentials } from "../api/credentials.js";
import { Side } from "../api/side.js";
import { etcdFlag, missing, namesFlag, readFlags } from "../read-flags.js";
import { printColumns } from "../rows.js";
import { inScratchFolder } from "../scratch.js";
import { Client } from "./client.js";
import { type Run, works } from "./works.js";

const flags = {
  only: namesFlag("Parts to run", Object.keys(works)),
  "kube-apiserver": stringFlag("Path of kube-apiserver; without it only Lenj is measured"),
  etcd: etcdFlag,
  quick: boolFlag("Measure only Lenj, because the aim is not a ratio"),
  scale: floatFlag("Factor for the number of objects, such as 10 or 0.1", 1),
} as const;

/** Probing continues this long after the response, to include the work that a request leaves behind. */
const aftermathMs = 200;

export async function benchLarge(argv: readonly string[]): Promise<void> {
  const { only, kubeApiserver, etcd, quick, scale } = readFlags("large", flags, argv, (values) => [
    ...missing("kube-apiserver", values.kubeApiserver),
    ...(values.scale > 0 ? [] : ["--scale must be a positive number"]),
  ]);
  await inScratchFolder(async (folder) => {
    const credentials = await createCredentials(folder);
    const run = async (name: Side["options"]["name"], program?: string): Promise<ReadonlyMap<string, number>> =>
      measureSide(
        await Side.start({ name, program, etcd: program === undefined ? undefined : etcd, folder: `${folder}/${name}`, credentials }),
        only,
        scale,
      );
    const lenj = await run("lenj");
    const upstream = quick || kubeApiserver === "" ? undefined : await run("upstream", kubeApiserver);
    for (const [name, ours] of lenj) note(`longest wait: ${name}`, { ours, theirs: upstream?.get(name) ?? Number.NaN, unit: "ms" });
  });
}

/** Returns the longest wait of each row, and stops the server. */
async function measureSide(side: Side, only: readonly string[], scale: number): Promise<ReadonlyMap<string, number>> {
  const { authority, token } = side.options.credentials;
  const client = new Client({ url: side.url, authority, token });
  const prober = new Worker(new URL("prober.js", import.meta.url), { workerData: client.target });
  const waits = new Map<string, number>();
  const measure: Run["measure"] = async (name, work) => {
    const timed = async (): Promise<number> => {
      prober.postMessage("start");
      const startMs = performance.now();
      await (typeof work === "function" ? work() : client.send(work));
      const durationMs = performance.now() - startMs;
      await sleep(aftermathMs);
      prober.postMessage("stop");
      return durationMs;
    };
    const [[waitMs], durationMs] = await Promise.all([once(prober, "message") as Promise<[number]>, timed()]);
    waits.set(name, waitMs);
    printColumns(name, [waitMs, durationMs]);
  };
  try {
    await once(prober, "message");
    printColumns(`${side.name}, in ms`, ["longest wait", "own duration"]);
    await measure("no large request", () => sleep(1_000));
    for (const name of only) await works[name]?.({ client, scale, measure });
    return waits;
  } finally {
    await prober.terminate();
    client.close();
    await side.close();
  }
}
