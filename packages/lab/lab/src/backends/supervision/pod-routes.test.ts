import type { corev1 } from "@lenj/proto/k8s";
import { planPodRoutes } from "./pod-routes.js";

const hosts = [1, 2].map((n) => ({ name: `node-${n}`, address: `10.200.1.${n}` }));
const nodes = ["node-1", "node-2", "invented"].map((name, n) => ({ metadata: { name }, spec: { podCIDRs: [`10.244.${n}.0/24`] } }));
const ofNodes = { "10.244.0.0/24": "10.200.1.1", "10.244.1.0/24": "10.200.1.2" };
const pod = (nodeName: string, ...ips: string[]): corev1.Pod => ({
  spec: { nodeName, containers: [] },
  status: { podIPs: ips.map((ip) => ({ ip })) },
});
const plan = (...pods: corev1.Pod[]) => Object.fromEntries(planPodRoutes(hosts, nodes, pods));

it("adds a route only for a pod outside its node's ranges", () => {
  const pods = [pod("node-1", "10.244.0.5"), pod("node-1", "10.244.1.9"), pod("node-2", "192.168.7.1", "fd99::1")];
  expect(plan(...pods)).toEqual({ ...ofNodes, "10.244.1.9": "10.200.1.1", "192.168.7.1": "10.200.1.2", "fd99::1": "10.200.1.2" });
});

it("routes neither the lab's own addresses, nor pods that have ended or have no real node", () => {
  const ended: corev1.Pod = { ...pod("node-1"), status: { phase: "Succeeded", podIPs: [{ ip: "192.168.7.1" }] } };
  expect(plan(pod("node-1", "10.200.0.53"), pod("node-1", "127.0.0.1"), pod("invented", "192.168.7.2"), ended)).toEqual(ofNodes);
});

it("gives an address to its new pod while the former one terminates", () => {
  const leaving = { ...pod("node-1", "192.168.7.1"), metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } };
  expect(plan(pod("node-2", "192.168.7.1"), leaving)["192.168.7.1"]).toBe("10.200.1.2");
});
