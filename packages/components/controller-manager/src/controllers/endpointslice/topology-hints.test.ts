import type { corev1 } from "@lenj/proto/k8s";
import { planHints, processorShares, type ReadyEndpoint } from "./topology-hints.js";

const node = (zone: string, cpu: string, status: "True" | "False" = "True"): corev1.Node =>
  ({
    metadata: { labels: { "topology.kubernetes.io/zone": zone } },
    status: { allocatable: { cpu }, conditions: [{ type: "Ready", status }] },
  }) as corev1.Node;
const endpoints = (zones: string, hints = ""): ReadyEndpoint[] => [...zones].map((zone, n) => ({ id: `${n}`, zone, hint: hints[n] }));
const hinted = (zones: string, shares: ReadonlyMap<string, number>, hints?: string): string => {
  const planned = planHints(endpoints(zones, hints), shares);
  return typeof planned === "string" ? planned : [...planned.values()].join("");
};

describe("topology hints", () => {
  const even = processorShares([node("a", "4"), node("b", "4"), node("b", "4", "False")]) as ReadonlyMap<string, number>;
  const uneven = processorShares([node("a", "6"), node("b", "2")]) as ReadonlyMap<string, number>;

  it("give each zone its processors' share of endpoints, its own first", () => {
    expect(hinted("aabb", even)).toBe("aabb");
    expect(hinted("aaab", even)).toBe("baab");
    expect(hinted("aaaa", uneven)).toBe("baaa");
    expect(hinted("bbbb", uneven)).toBe("aaab");
  });

  it("are balanced at first, even where each endpoint's own zone would be fair enough", () => {
    expect(hinted("aaaaaaabbbbb", even)).toBe("baaaaaabbbbb");
  });

  it("stay while they are fair enough", () => {
    expect(hinted("aaab", even, "abab")).toBe("abab");
    expect(hinted("aaabbbb", even, "aaabbbb")).toBe("aaabbbb");
    expect(hinted("aaab", even, "aaab")).toBe("baab");
  });

  it("are none, with a reason, where they would starve a zone", () => {
    expect(hinted("a", even)).toBe("Insufficient number of endpoints (1 endpoints, 2 zones)");
    expect(hinted("aba", processorShares([node("a", "4"), node("b", "4")]) as never)).toMatch(/exceeding overload threshold/);
    expect(planHints([...endpoints("aab"), { id: "x", zone: undefined, hint: undefined }], even)).toMatch(/do not have a zone/);
    expect(processorShares([node("a", "4"), node("", "4")])).toBeUndefined();
    expect(processorShares([node("a", "4")])).toBeUndefined();
  });
});
