import type { corev1 } from "@lenj/proto/k8s";
import { changedPorts, portsOf } from "./load-balancer-ports.js";

const metadata = { namespace: "shop", name: "web", finalizers: ["service.kubernetes.io/load-balancer-cleanup"] };
const at = (ip: string): corev1.ServiceStatus => ({ loadBalancer: { ingress: [{ ip }] } });
const service = (spec: corev1.ServiceSpec): corev1.Service => ({ metadata, spec, status: at("10.200.64.1") });

it("names the TCP ports of a LoadBalancer Service, and what changed of them", () => {
  const ports = [
    { port: 80, targetPort: 8080 },
    { port: 53, protocol: "UDP" as const, targetPort: 53 },
  ];
  const before = portsOf(service({ type: "LoadBalancer", clusterIP: "10.96.0.7", ports }));
  expect(before).toEqual([{ name: "shop/web:80", port: 80, to: "10.96.0.7:80" }]);
  expect(portsOf(service({ type: "ClusterIP", clusterIP: "10.96.0.7", ports }))).toEqual([]);
  const after = portsOf(service({ type: "LoadBalancer", clusterIP: "10.96.0.7", ports: [{ port: 81, targetPort: 8080 }] }));
  expect(changedPorts(before, before)).toEqual([]);
  expect(changedPorts(before, after)).toEqual([
    { name: "shop/web:80", port: 80 },
    { name: "shop/web:81", port: 81, to: "10.96.0.7:81" },
  ]);
});

it.each([
  [{ loadBalancerSourceRanges: ["203.0.113.0/24", "::/0"] }, 0],
  [{ loadBalancerSourceRanges: ["203.0.113.0/24", " 10.0.0.0/8"] }, 1],
  [{ loadBalancerSourceRanges: ["127.0.0.1/32"] }, 1],
  [{ loadBalancerClass: "example.com/other" }, 0],
])("opens a port only where Lenj's load balancer would serve the host: %j", (fields, count) => {
  expect(portsOf(service({ type: "LoadBalancer", clusterIP: "10.96.0.7", ports: [{ port: 80 }], ...fields }))).toHaveLength(count);
});

it.each([
  ["is pending", { status: {} }],
  ["has another's address", { status: at("10.200.255.200") }],
  ["has another's address within Lenj's range", { metadata: { name: "web" } }],
])("opens no port for a Service that %s", (_, fields) => {
  expect(portsOf({ ...service({ type: "LoadBalancer", clusterIP: "10.96.0.7", ports: [{ port: 80 }] }), ...fields })).toEqual([]);
});
