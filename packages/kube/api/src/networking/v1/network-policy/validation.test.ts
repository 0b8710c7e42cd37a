import { formatFieldError } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { validateNetworkPolicy } from "./validation.js";

const problems = (spec: networkingv1.NetworkPolicySpec): string[] => validateNetworkPolicy({ spec }).map(formatFieldError);

test("a policy with every kind of peer and port is valid", () => {
  const ports: networkingv1.NetworkPolicyPort[] = [{ protocol: "TCP", port: 80, endPort: 90 }, { port: "web" }, { protocol: "UDP" }];
  const block = { cidr: "10.0.0.0/8", except: ["10.1.0.0/16"] };
  expect(problems({ podSelector: {}, ingress: [{ ports, from: [{ podSelector: {}, namespaceSelector: {} }] }] })).toEqual([]);
  expect(
    problems({ podSelector: {}, egress: [{ to: [{ ipBlock: block }, { ipBlock: { cidr: "fd00::/8", except: ["fd00:1::/32"] } }] }] }),
  ).toEqual([]);
});

test.each<[object, string]>([
  [{ ingress: [{ from: [{}] }] }, "spec.ingress[0].from[0]: Required value: must specify a peer"],
  [
    { egress: [{ to: [{ podSelector: {}, ipBlock: { cidr: "10.0.0.0/8" } }] }] },
    "spec.egress[0].to[0]: Forbidden: may not specify both ipBlock and another peer",
  ],
  [
    { egress: [{ to: [{ ipBlock: { cidr: "10.0.0.0/8", except: ["11.0.0.0/16"] } }] }] },
    'spec.egress[0].to[0].ipBlock.except[0]: Invalid value: "11.0.0.0/16": must be a strict subset of `cidr`',
  ],
  [{ egress: [{ to: [{ ipBlock: { cidr: "fd00::/8", except: ["fd00::/8"] } }] }] }, "must be a strict subset of `cidr`"],
  [{ ingress: [{ ports: [{ endPort: 5 }] }] }, "may not be specified when `port` is not specified"],
  [{ ingress: [{ ports: [{ port: "web", endPort: 5 }] }] }, "may not be specified when `port` is non-numeric"],
  [{ ingress: [{ ports: [{ port: 80, endPort: 79 }] }] }, "must be greater than or equal to `port`"],
  [{ ingress: [{ ports: [{ port: 70_000 }] }] }, "must be between 1 and 65535, inclusive"],
  [{ policyTypes: ["ingress"] }, 'spec.policyTypes[0]: Unsupported value: "ingress": supported values: "Ingress", "Egress"'],
])("%j is refused", (spec, problem) => {
  expect(problems({ podSelector: {}, ...spec })).toEqual([expect.stringContaining(problem)]);
});
