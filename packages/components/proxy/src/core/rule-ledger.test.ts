import fc from "fast-check";
import { RuleLedger } from "./rule-ledger.js";
import { formatIncrement, planPart, planRules } from "./rule-plan.js";
import type { ServicePort } from "./service-map.js";

const options = { clusterCIDR: "10.244.0.0/16", nodeIPs: ["10.200.1.1"] };

function portOf(service: number, pods: number[], externalIPs: string[] = [], affinitySeconds?: number): ServicePort {
  const endpoints = pods.map((pod) => ({ ip: `10.244.0.${pod}`, port: 8080, isLocal: true }));
  return {
    name: `default/s${service}`,
    protocol: "tcp",
    port: 80,
    clusterIPs: [`10.96.0.${service}`],
    externalIPs,
    nodePort: undefined,
    affinitySeconds,
    internalLocal: false,
    externalLocal: false,
    clusterEndpoints: endpoints,
    localEndpoints: endpoints,
  };
}

/** Whatever the order of lines, and of elements in them. */
const effectsOf = (script: string): string[] =>
  script
    .split("\n")
    .map((line) =>
      line
        .split(/ \{ |, | \}/)
        .sort()
        .join("|"),
    )
    .sort();

it("comes by single changes to what a comparison of all rules comes to", () => {
  const change = fc.record({
    service: fc.integer({ min: 1, max: 4 }),
    pods: fc.option(fc.subarray([1, 2, 3])),
    externalIPs: fc.subarray(["192.0.2.1", "10.96.0.1"]),
    affinitySeconds: fc.constantFrom(undefined, 60),
  });
  const property = fc.property(fc.array(fc.array(change, { maxLength: 3 })), (syncs) => {
    const ledger = new RuleLedger();
    const all = new Map<number, ServicePort[]>();
    const planAll = () => planRules([...all.values()].flat(), options);
    for (const changes of syncs) {
      const installed = planAll();
      for (const { service, pods, externalIPs, affinitySeconds } of changes)
        all.set(service, pods === null ? [] : [portOf(service, pods, externalIPs, affinitySeconds)]);
      const parts = changes.map(({ service }) => [`s${service}`, (all.get(service) ?? []).map((port) => planPart(port, options))] as const);
      const { before, after } = ledger.replace(new Map(parts));
      expect(effectsOf(formatIncrement(before, after))).toEqual(effectsOf(formatIncrement(installed, planAll())));
      expect(formatIncrement(ledger.whole(), planAll())).toBe("");
    }
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});

it("gives an address that two Services claim to one of them, and a cluster IP to its owner", () => {
  const { elements } = planRules([portOf(1, [1], ["192.0.2.1"]), portOf(2, [2], ["192.0.2.1", "10.96.0.1"])], options);
  expect([...(elements.get("service-ips") ?? [])].map((element) => element.split("-")[0]).sort()).toEqual([
    "10.96.0.1 . tcp . 80 : goto svc",
    "10.96.0.2 . tcp . 80 : goto svc",
    "192.0.2.1 . tcp . 80 : goto ext",
  ]);
});
