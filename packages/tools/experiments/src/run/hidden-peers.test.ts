import { findHiddenPeers } from "./hidden-peers.js";

it.each([
  [{}, true, 1],
  [{ target: "pod/a/far" }, true, 0],
  [{ target: "pod/a/new" }, true, 1],
  [{ from: "pod/other/edge" }, true, 1],
  [{ from: "0.0.0.0/0" }, true, 0],
  [{}, false, 0],
  [{ from: "kind-west" }, false, 1],
])("a partition %j beside a pod with hostNetwork %s has %d doubts", (peers, hostNetwork, count) => {
  const pods = [
    { metadata: { namespace: "other", name: "edge" }, spec: { hostNetwork, nodeName: "node-1", containers: [] } },
    { metadata: { namespace: "a", name: "b" }, spec: { nodeName: "node-1", containers: [] } },
    { metadata: { namespace: "a", name: "far" }, spec: { nodeName: "node-2", containers: [] } },
  ];
  const injected = [{ type: "partition", target: "pod/a/b", ...peers }] as const;
  expect(findHiddenPeers(injected, { pods, services: [] })).toHaveLength(count);
});

test.each([
  ["pod/n/b", ["Service n/LoadBalancer", "pod n/b"]],
  ["0.0.0.0/0,::/0", []],
])("a partition from %s can be bypassed through %j", (from, paths) => {
  const metadataOf = (name: string) => ({ namespace: "n", name, labels: { name } });
  const pods = Object.entries({ a: 0, b: 80, c: 80 }).map(([name, hostPort]) => ({
    metadata: metadataOf(name),
    spec: { containers: [{ name, ports: [{ hostPort, containerPort: 80 }] }] },
  }));
  const services = Object.entries({ LoadBalancer: "a", ClusterIP: "a", NodePort: "c" }).map(([type, name]) => ({
    metadata: metadataOf(type),
    spec: { type: type as "NodePort", selector: { name } },
  }));
  const injected = [{ type: "partition", target: "pod/n/a", from }] as const;
  expect(findHiddenPeers(injected, { pods, services })).toEqual(paths.slice(0, 1).map(() => expect.stringMatching(paths.join(".*"))));
});
