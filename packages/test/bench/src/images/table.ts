// `npm run bench -- images`: a large image and its rebuild on a lab's nodes, beside containerd. Both pull from the lab's registry.

import { mkdtempSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { findProgram } from "@lenj/base/programs";
import { boolFlag, type FlagValues, intFlag } from "@lenj/component-base";
import { ownProgram } from "../programs.js";
import { readFlags } from "../read-flags.js";
import { print } from "../rows.js";
import { onInterrupt } from "../scratch.js";
import { entrypointLayer, LargeImage, pushImage } from "./large-image.js";
import { run, type Side, type SideOptions, startContainerds, startLab } from "./sides.js";

const flags = {
  megabytes: intFlag("Size of the unpacked image, in MB", 1_000),
  scale: intFlag("Factor for the size of the image", 1),
  nodes: intFlag("Nodes of the lab, and instances of containerd", 3),
  rounds: intFlag("Number of rebuilds", 3),
  quick: boolFlag("Measure only one rebuild"),
  alone: boolFlag("Measure only Lenj"),
} as const;
const changedLayerBytes = 1e6;

interface Cost {
  readonly seconds: number;
  readonly megabytes: number;
}

export async function benchImages(argv: readonly string[]): Promise<void> {
  const values = readFlags("images", flags, argv);
  if (process.arch !== "x64") throw new Error("the image's entrypoint needs an x86-64 host");
  const directory = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const closers: (() => Promise<unknown>)[] = [() => run("rm", ["-rf", "--one-file-system", directory])];
  const interrupted = new AbortController();
  const stopListening = onInterrupt(() => interrupted.abort());
  try {
    await measure(values, { directory, nodes: values.nodes, signal: interrupted.signal, onClose: (close) => closers.unshift(close) });
  } finally {
    for (const close of closers) await close().catch((error: Error) => console.log(error.message));
    stopListening();
  }
}

async function measure(values: FlagValues<typeof flags>, options: SideOptions): Promise<void> {
  const megabytes = values.megabytes * values.scale;
  const hasPeer = !values.alone && process.getuid?.() === 0 && findProgram("containerd") !== undefined;
  const lab = await startLab(ownProgram("cli"), options);
  const sides = hasPeer ? [lab, await startContainerds(options)] : [lab];
  const image = new LargeImage();
  const base = [await entrypointLayer(), ...(await image.baseLayers(megabytes * 1e6))];
  const [files, compressed] = [sum(base.map((layer) => layer.files)), sum(base.map(({ blob }) => blob.length))];
  console.log(
    `${base.length + 1} layers, ${files} files, ${Math.round(compressed / 1e6)} MB compressed; ${cpus().length} CPUs (${cpus()[0]?.model}).`,
  );
  console.log("Lenj: from the push until the pods are Ready. Its nodes share unpacked layers.");
  console.log("containerd (needs root): only the pulls. Each instance also keeps the compressed layers, which are not counted.");
  console.log("Each row is Lenj/containerd=ratio.\n");
  const rebuilds: Cost[][] = [];
  const relative: number[][] = [];
  for (let version = 0; version <= (values.quick ? 1 : values.rounds); version++) {
    const changed = await image.layer("app", changedLayerBytes);
    const name = await pushImage(lab.registry, String(version), [...base, changed]);
    const costs: Cost[] = [];
    for (const side of sides) costs.push(await costOf(side, name, options));
    if (version === 0) printCosts(`image of ${megabytes} MB on ${values.nodes} nodes`, [costs]);
    else {
      rebuilds.push(costs);
      relative.push(costs.map((cost) => (cost.megabytes * 1e6) / changed.diskBytes));
    }
  }
  printCosts("its rebuild with one small layer changed", rebuilds);
  print("its rebuild with one small layer changed: unpacked, relative to that layer", "times", relative);
}

async function costOf(side: Side, image: string, { directory, signal }: SideOptions): Promise<Cost> {
  const usedBytes = async (): Promise<number> => Number(/(\d+)\t.*\n$/.exec((await run("du", ["-scB1", ...side.unpacked])).stdout)?.[1]);
  const before = await usedBytes();
  // Neither side waits for the other's writes.
  await run("sync", ["--file-system", directory], { signal });
  const startedMs = performance.now();
  await side.deploy(image);
  return { seconds: (performance.now() - startedMs) / 1_000, megabytes: ((await usedBytes()) - before) / 1e6 };
}

function printCosts(name: string, rounds: readonly (readonly Cost[])[]): void {
  const of = (key: keyof Cost): number[][] => rounds.map((costs) => costs.map((cost) => cost[key]));
  print(`${name}: time`, "s", of("seconds"));
  print(`${name}: unpacked`, "MB", of("megabytes"));
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
