// The thread that samples memory, so that a busy runtime does not delay a sample. It acknowledges each list of pods.
import { parentPort, workerData } from "node:worker_threads";
import { MemorySampler, type SampledPod } from "../drivers/memory/memory-sampler.js";
import type { Layout } from "../drivers/state/layout.js";

const sampler = new MemorySampler(workerData as Layout);
let timer: NodeJS.Timeout | undefined;

function sample(): void {
  const waitMs = sampler.sample();
  clearTimeout(timer);
  if (waitMs < Infinity) timer = setTimeout(sample, Math.max(1, Math.ceil(waitMs)));
}

parentPort?.on("message", (pods: readonly SampledPod[]) => {
  sampler.watch(pods);
  sample();
  parentPort?.postMessage("watching");
});
