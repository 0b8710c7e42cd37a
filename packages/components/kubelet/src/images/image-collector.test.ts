import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { defaultImageGCPolicy } from "./core/image-gc.js";
import { ImageCollector } from "./image-collector.js";

it.each([
  [85, ["FreeDiskSpaceFailed", "FreeDiskSpaceFailed", "ImageGCFailed"]],
  [100, []],
])("with the threshold %d%%, two collections on a full disk report %j", async (highThresholdPercent, expected) => {
  const reasons: string[] = [];
  const collector = new ImageCollector({
    cri: {} as never,
    clock: new ManualClock(),
    logger: silentLogger,
    meter: { supply: async () => ({ nodefsCapacityBytes: 2 ** 41, nodefsAvailableBytes: 0 }) } as never,
    policy: { ...defaultImageGCPolicy, highThresholdPercent },
    pods: () => [],
    runtime: () => [],
    warnNode: (reason, message) => void reasons.push(message.includes("100% of 2.0 TiB") ? reason : message),
  });
  for (let round = 0; round < 2; round++) await collector.onListed([], new AbortController().signal);
  expect(reasons).toEqual(expected);
});
