// examples/database.yaml and log-agent.yaml: what is on every node sees the others' logs, and a replicated database outlives a node.
import { readFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, repository } from "./lab.js";

const example = (name: string): string => readFileSync(`${repository}examples/${name}.yaml`, "utf8");
const outOfService = "node.kubernetes.io/out-of-service";

interface Pods {
  readonly items: readonly { readonly metadata: { readonly name: string }; readonly spec: { readonly nodeName: string } }[];
}

describeLab("a database and a log agent", () => {
  let lab: Lab;
  let lost: string | undefined;
  const namespace = "node-loss";
  const must = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);
  const etcdctl = (replica: string, ...words: string[]): Promise<string> => must("exec", replica, "--", "etcdctl", ...words);

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.apply(example("database"), "-n", namespace);
    await lab.apply(example("log-agent"), "-n", namespace);
    await must("rollout", "status", "statefulset/etcd", "--timeout=120s");
    await must("rollout", "status", "daemonset/log-agent", "--timeout=120s");
  }, 360_000);

  afterAll(async () => {
    if (lost !== undefined) {
      await lab.lenj("power", "on", lost);
      await lab.kubectl(["taint", "node", lost, `${outOfService}-`]);
      await lab.must(["wait", "--for=condition=Ready", `node/${lost}`, "--timeout=90s"]);
    }
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 120_000);

  it("the agent of each node passes on what the replica there writes", async () => {
    const { items } = await lab.get<Pods>("pods", "-n", namespace, "-l", "app=etcd");
    expect(new Set(items.map(({ spec }) => spec.nodeName)).size).toBe(3);
    for (const { metadata, spec } of items)
      await eventually(`a line of ${metadata.name}`, async () =>
        (await must("logs", "-l", "app=log-agent", "--tail=-1")).includes(`${spec.nodeName} ${metadata.name}_${namespace}_etcd `),
      );
  }, 120_000);

  it("the database goes on without a node, and a replica that is made anew elsewhere has its data", async () => {
    expect(await etcdctl("etcd-0", "put", "before", "kept")).toBe("OK\n");
    const node = await must("get", "pod", "etcd-0", "-o", "jsonpath={.spec.nodeName}");
    const members = await must("exec", "etcd-1", "--", "lenj-store", "member", "list");
    lost = node;
    await lab.mustLenj("power", "off", node);
    expect(await eventually("a leader", () => etcdctl("etcd-1", "put", "meanwhile", "written"))).toBe("OK\n");
    expect(await etcdctl("etcd-2", "get", "before", "--print-value-only")).toBe("kept\n");

    // Nobody but its owner knows that the node is off and writes no more; told so, Kubernetes lets another have the replica's name and disk.
    await lab.must(["taint", "node", node, `${outOfService}=nodeshutdown:NoExecute`]);
    await eventually(
      "etcd-0 on another node",
      async () => {
        const { spec } = await lab.get<Pods["items"][number]>("pod", "etcd-0", "-n", namespace);
        return spec.nodeName !== undefined && spec.nodeName !== node;
      },
      180_000,
    );
    await must("rollout", "status", "statefulset/etcd", "--timeout=120s");
    expect(await etcdctl("etcd-0", "get", "", "--prefix")).toBe("before\nkept\nmeanwhile\nwritten\n");
    // It is the same member: it found its disk, and did not join as another.
    expect(await must("exec", "etcd-0", "--", "lenj-store", "member", "list")).toBe(members);
  }, 400_000);
});
