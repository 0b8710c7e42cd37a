import { describeNeeding } from "@lenj/base/testing";
import { startContainerd } from "./testing/containerd.js";
import { runCRIContract } from "./testing/cri-contract.js";
import { startLenjRuntime } from "./testing/node-harness.js";

// Whole containers on a host that has other things to do.
jest.setTimeout(60_000);

describeNeeding(["root", "ip", "busybox"], "CRI contract:", () => runCRIContract("the embedded runtime", { starter: startLenjRuntime() }));
describeNeeding(["root", "ip", "busybox", "containerd"], "CRI contract:", () =>
  runCRIContract("containerd", { starter: startContainerd, ignoresImageFilter: true, losesLastWords: true }),
);
