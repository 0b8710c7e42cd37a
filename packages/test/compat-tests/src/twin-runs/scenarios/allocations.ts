// The addresses and node ports of Services, through changes of type and of ports.
import { type Fields, put, withQuery } from "../scenario.js";
import type { Family } from "./dice.js";
import { create, external, kinds, objectOf, pathOf } from "./objects.js";
import { deletion, write } from "./verbs.js";

export const allocations: Family = {
  mode: "api",
  weight: 2,
  generate(dice) {
    const { service } = kinds;
    const path = pathOf(service);
    const ports = (more: () => Fields = () => ({})): Fields[] =>
      ["a", "b"].slice(dice.below(2)).map((name) => ({ name, port: dice.pick(53, 80), protocol: dice.pick("TCP", "UDP"), ...more() }));
    const type = (): string => dice.pick("ClusterIP", "NodePort", "NodePort", "LoadBalancer", "LoadBalancer");
    const spec = (): Fields => ({
      ...dice.some({ type: type(), ports: ports() }, 0.6),
      ...dice.some(
        {
          clusterIP: dice.pick("None", "", null, "192.0.2.1"),
          clusterIPs: dice.pick(["None"], null),
          ipFamilies: dice.pick(["IPv4"], ["IPv6"], ["IPv4", "IPv6"], null),
          ipFamilyPolicy: dice.pick("SingleStack", "PreferDualStack", "RequireDualStack", null),
          selector: null,
          externalTrafficPolicy: dice.pick("Local", "Cluster", null),
          allocateLoadBalancerNodePorts: false,
          loadBalancerClass: "example.com/a",
          healthCheckNodePort: 1,
        },
        0.1,
      ),
      ...(dice.chance(0.12) && external),
    });
    // Scenarios share the range, so only dry runs name a port in it.
    const named = (): Fields => ({
      spec: { type: type(), ports: ports(() => dice.some({ nodePort: dice.pick(30_001, 30_002, 1) }, 0.6)) },
    });
    const change = (): ReturnType<typeof write> => write(dice, path, objectOf(service), { spec: spec() });
    const moves = dice.moves(
      7,
      change,
      change,
      change,
      () => put(path, objectOf(service, "a", { spec: spec() })),
      () => create(service, dice.pick("a", "b"), { spec: spec() }),
      () => withQuery(dice.pick(create(service, "c", named()), put(path, objectOf(service, "a", named()))), "dryRun=All"),
      () => write(dice, `${path}/status`, objectOf(service), { status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } }),
      () => deletion(dice, path),
    );
    return { setup: [], operations: [create(service, "a", { spec: { type: type(), ports: ports() } }), ...moves] };
  },
};
