// The labels that a starting kubelet sets on a Node that exists already. The rest of --node-labels counts only when it creates the Node.
// Source: updateDefaultLabels in kubelet_node_status.go.
const defaultLabels: ReadonlySet<string> = new Set([
  ...["hostname", "os", "arch"].map((name) => `kubernetes.io/${name}`),
  ...["instance-type", "os", "arch"].map((name) => `beta.kubernetes.io/${name}`),
  ...["zone", "region"].flatMap((name) => [`topology.kubernetes.io/${name}`, `failure-domain.beta.kubernetes.io/${name}`]),
  "node.kubernetes.io/instance-type",
]);

/** A lab finds its fake nodes and its groups by the labels of lenj.dev, so those must be current as well. */
export const isDefaultLabel = (key: string): boolean => defaultLabels.has(key) || /^(lab\.)?lenj\.dev\//.test(key);
