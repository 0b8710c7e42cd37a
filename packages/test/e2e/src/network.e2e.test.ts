// The network between hosts, cut and healed by `lenj partition` and `lenj heal`: traffic really stops, and comes back.
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";

interface Pod {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly nodeName: string };
  readonly status: { readonly podIP: string };
}

/** One pod on each node. */
const manifest = ["node-1", "node-2"]
  .map(
    (node) => `
apiVersion: v1
kind: Pod
metadata: { name: on-${node} }
spec:
  nodeName: ${node}
  containers: [{ name: web, image: "lenj.local/web:1", readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 } }]
`,
  )
  .join("---");

/** As much of the kind as it takes to be served. */
const clusterPolicyKind = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusternetworkpolicies.policy.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, as much of the kind as the test needs" }
spec:
  group: policy.networking.k8s.io
  scope: Cluster
  names: { plural: clusternetworkpolicies, singular: clusternetworkpolicy, kind: ClusterNetworkPolicy }
  versions:
    - { name: v1alpha2, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
`;

describeLab("a cut", () => {
  let lab: Lab;
  const namespace = "network";

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(async () => {
    await lab?.lenj("heal");
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 60_000);

  it("between two nodes keeps their pods from each other, and nobody else; healed, they talk again", async () => {
    await lab.apply(manifest, "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/on-node-1", "pod/on-node-2", "--timeout=90s"]);
    const pods = (await lab.get<{ items: Pod[] }>("pods", "-n", namespace)).items;
    const addressOf = (name: string): string => pods.find((pod) => pod.metadata.name === name)?.status.podIP as string;
    const reaches = async (from: string, to: string): Promise<boolean> =>
      (await lab.kubectl(["-n", namespace, "exec", from, "--", "wget", "-qO-", "-T", "1", `http://${addressOf(to)}:8080/`])).code === 0;

    await eventually("pods to reach each other", () => reaches("on-node-1", "on-node-2"));
    await lab.mustLenj("partition", "node-1", "node-2");
    expect(await reaches("on-node-1", "on-node-2")).toBe(false);
    expect(await reaches("on-node-2", "on-node-1")).toBe(false);
    // exec itself went from the api-server to both nodes: only the two are cut off from each other.
    expect(await reaches("on-node-1", "on-node-1")).toBe(true);
    expect(await lab.status()).toMatch(/^node-1 +node-2$/m);
    await lab.mustLenj("heal", "node-1", "node-2");
    await eventually("pods to reach each other again", () => reaches("on-node-1", "on-node-2"));
    await eventually("and the other way", () => reaches("on-node-2", "on-node-1"));
    expect(await lab.status()).not.toContain("PARTITIONED");
  }, 180_000);

  it("by a NetworkPolicy holds for the pods that it selects, until another one lets somebody in", async () => {
    const address = (await lab.get<Pod>("pod", "on-node-1", "-n", namespace)).status.podIP;
    const isReached = async (): Promise<boolean> =>
      (await lab.kubectl(["-n", namespace, "exec", "on-node-2", "--", "wget", "-qO-", "-T", "1", `http://${address}:8080/`])).code === 0;
    const policy = (name: string, ingress: string): string =>
      `{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: ${name} }, spec: { podSelector: {}, ingress: ${ingress} } }`;
    await eventually("the pods to reach each other", isReached);
    await lab.apply(policy("nobody", "[]"), "-n", namespace);
    await eventually("the policy to hold", async () => !(await isReached()));
    await lab.must(["-n", namespace, "label", "pod", "on-node-2", "role=client"]);
    await lab.apply(
      policy("clients", "[{ from: [{ podSelector: { matchLabels: { role: client } } }], ports: [{ port: 8080 }] }]"),
      "-n",
      namespace,
    );
    await eventually("the client to be let in", isReached);
    // Probes come from the node itself, which policies do not keep out.
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/on-node-1", "--timeout=10s"]);
    // What administrators decide comes first, once the cluster has a kind for it.
    await lab.apply(clusterPolicyKind);
    await lab.must(["wait", "--for=condition=Established", "crd/clusternetworkpolicies.policy.networking.k8s.io", "--timeout=30s"]);
    const all = `{ namespaces: { matchLabels: { "kubernetes.io/metadata.name": ${namespace} } } }`;
    const spec = `{ tier: Admin, priority: 10, subject: ${all}, ingress: [{ action: Deny, from: [${all}] }] }`;
    await lab.apply(
      `{ apiVersion: policy.networking.k8s.io/v1alpha2, kind: ClusterNetworkPolicy, metadata: { name: closed }, spec: ${spec} }`,
    );
    await eventually("the administrator's policy to hold", async () => !(await isReached()));
    await lab.must(["delete", "crd", "clusternetworkpolicies.policy.networking.k8s.io"]);
    await eventually("it to be gone with its kind", isReached);
    await lab.must(["-n", namespace, "delete", "networkpolicies", "--all"]);
  }, 180_000);

  it("around the store's leader makes the others elect one and go on; healed, it follows", async () => {
    const leaderBut = async (name: string | undefined) =>
      (await lab.processes()).find((process) => process.role === "leader" && process.name !== name);
    const leader = await eventually("a store leader", () => leaderBut(undefined));
    const others = ["store-1", "store-2", "store-3"].filter((name) => name !== leader.name);
    for (const other of others) await lab.mustLenj("partition", leader.name, other);
    const successor = await eventually("another leader", () => leaderBut(leader.name));
    expect(others).toContain(successor.name);
    await eventually("a write", async () => (await lab.kubectl(["-n", namespace, "create", "configmap", "meanwhile"])).code === 0, 90_000);

    for (const other of others) await lab.mustLenj("heal", leader.name, other);
    await eventually("the old leader to follow", async () => (await lab.process(leader.name)).role === "follower");
    expect((await lab.process(leader.name)).pid).toBe(leader.pid);
    // A serializable read answers from the replica's own state.
    const own = `ETCDCTL_ENDPOINTS=$(echo $ETCDCTL_ENDPOINTS | cut -d, -f${leader.name.slice("store-".length)})`;
    await eventually("the old leader to have the write", async () => {
      const read = `${own} etcdctl get --consistency=s --keys-only /registry/configmaps/${namespace}/meanwhile`;
      return (await lab.shell(read)).stdout.includes("meanwhile");
    });
  }, 240_000);
}, ["etcdctl"]);
