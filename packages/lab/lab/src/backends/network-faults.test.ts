import type { LinkQuality } from "@lenj/faults";
import { linkHandlers } from "./network-faults.js";

it("does not take a delay for ended while a loss rebuilds its link", async () => {
  let link: LinkQuality | undefined = { delayMs: 5 };
  const set = async (_: string, quality: LinkQuality | undefined): Promise<void> => {
    link = undefined;
    await new Promise(setImmediate);
    link = quality;
  };
  const { delay, loss } = linkHandlers({ targets: () => ["a"], get: () => link, set });
  const injected = loss?.inject({ type: "loss", target: "a", lossPercent: 1 });
  await new Promise(process.nextTick);
  expect([link, await delay?.isActive?.({ type: "delay", target: "a", delayMs: 5 })]).toEqual([undefined, true]);
  await injected;
});

it("keeps a host's other faults when one cannot be injected", async () => {
  let link: LinkQuality | undefined = { rateBits: 5 };
  const set = async (_: string, quality: LinkQuality | undefined): Promise<void> => {
    link = undefined;
    if (quality?.delayMs !== undefined) throw new Error("no netem");
    link = quality;
  };
  const { delay } = linkHandlers({ targets: () => ["a"], get: () => link, set });
  await expect(delay?.inject({ type: "delay", target: "a", delayMs: 1 })).rejects.toThrow("no netem");
  expect(link).toEqual({ rateBits: 5 });
});
