// Who reaches a Service by which way: from a pod, from nodes, and from a host that is no node; with policies, and under faults of a node.
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, run } from "./lab.js";
import { Reader } from "./reader.js";

const nodes = { one: "10.200.1.1", two: "10.200.1.2" } as const;
/** A host of the lab's network that is no node. */
const outsider = { process: "store-1", address: "10.200.0.11" } as const;

const pod = (name: string, node: string, more = ""): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec: { nodeName: ${node}, restartPolicy: Never, containers: [{ name: c, image: "lenj.local/web:1", ${more} }] }
`;
const service = (name: string, nodePort: number, policy: string): string => `
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec:
  type: NodePort
  selector: { app: server }
  externalTrafficPolicy: ${policy}
  internalTrafficPolicy: ${policy}
  ports: [{ port: 80, targetPort: 8080, nodePort: ${nodePort} }]
`;
const policy = (name: string, spec: string): string =>
  `{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: ${name} }, spec: ${spec} }`;

/** Prints, for each of the targets that answer, whom the server took the client for. */
const askAll = `
  const ask = ([name, at]) => fetch("http://" + at + "/json", { signal: AbortSignal.timeout(1500) })
    .then((answer) => answer.json()).then(({ from }) => [[name, from.replace("::ffff:", "")]], () => []);
  Promise.all(Object.entries(JSON.parse(process.argv[1])).map(ask))
    .then((found) => { console.log(JSON.stringify(Object.fromEntries(found.flat()))); process.exit(0); });`;

/** Sends a datagram to the other side every 5 ms for two seconds, and prints how many of the other side's came. */
const exchange = `
  const socket = require("node:dgram").createSocket("udp4");
  let heard = 0;
  socket.on("message", () => { heard += 1; }).bind(40404);
  setInterval(() => socket.send("x", 40404, process.argv[1], () => {}), 5);
  setTimeout(() => { console.log(heard); process.exit(0); }, 2000);`;

type Answers = Record<string, string>;

describeLab("traffic", () => {
  let lab: Lab;
  let reader: Reader;
  let targets: Record<string, string>;
  let [server, client] = ["", ""];
  const namespace = "traffic";
  const field = (object: string, path: string): Promise<string> => lab.must(["-n", namespace, "get", object, "-o", `jsonpath={${path}}`]);

  beforeAll(async () => {
    lab = await Lab.shared();
    reader = new Reader(lab);
    await lab.namespace(namespace);
    const probe = "readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }";
    const objects = [
      pod("server", "node-1", probe),
      pod("client", "node-2", probe),
      service("any", 30171, "Cluster"),
      service("near", 30172, "Local"),
    ];
    await lab.apply(objects.join("---"), "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/server", "pod/client", "--timeout=90s"]);
    [server, client] = [await field("pod/server", ".status.podIP"), await field("pod/client", ".status.podIP")];
    targets = {
      any: await field("service/any", ".spec.clusterIP"),
      anyAtOne: `${nodes.one}:30171`,
      anyAtTwo: `${nodes.two}:30171`,
      near: await field("service/near", ".spec.clusterIP"),
      nearAtOne: `${nodes.one}:30172`,
      nearAtTwo: `${nodes.two}:30172`,
    };
  }, 180_000);

  afterAll(async () => {
    await lab?.lenj("resume", "node-2");
    await lab?.lenj("heal");
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
    await reader?.close();
  }, 60_000);

  /** Runs a script in the network of a process of the lab. */
  const beside = async (name: string, script: string, argument: string): Promise<string> => {
    const { pid } = await lab.process(name);
    return (await run("nsenter", [`--target=${pid}`, "--net", "--", process.execPath, "-e", script, argument])).stdout;
  };
  const fromHost = async (name: string, asked: object): Promise<Answers> =>
    JSON.parse(await beside(name, askAll, JSON.stringify(asked))) as Answers;
  const fromPod = async (asked: object): Promise<Answers> =>
    JSON.parse(await lab.must(["-n", namespace, "exec", "client", "--", "node", "-e", askAll, JSON.stringify(asked)])) as Answers;

  const matrixToBe = (expected: Record<string, object>): Promise<unknown> =>
    eventually("the matrix", async () => {
      const { any: _, near: __, ...nodePorts } = targets;
      const [ofPod, one, two, outside] = await Promise.all([
        ...[fromPod(targets), fromHost("node-1/kubelet", targets), fromHost("node-2/kubelet", targets)],
        fromHost(outsider.process, nodePorts),
      ]);
      expect({ pod: ofPod, one, two, outside }).toEqual(expected);
      return true;
    });
  const somebody: unknown = expect.any(String);
  /** The server's own node reaches it whatever policies say, but not through a node that has no endpoint to be local to. */
  const ownNode = { any: somebody, anyAtOne: somebody, near: somebody, nearAtOne: somebody };

  it(
    "reaches a Service by every way, one that is Local only on its endpoint's node, and keeps addresses where upstream does",
    () =>
      matrixToBe({
        pod: { any: client, anyAtOne: somebody, anyAtTwo: nodes.two, nearAtOne: somebody, nearAtTwo: client },
        one: { ...ownNode, anyAtTwo: nodes.two },
        two: { any: nodes.two, anyAtOne: somebody, anyAtTwo: nodes.two, nearAtOne: nodes.two, nearAtTwo: nodes.two },
        outside: { anyAtOne: expect.not.stringContaining(outsider.address), anyAtTwo: nodes.two, nearAtOne: outsider.address },
      }),
    120_000,
  );

  it("is held to a policy by the address with which it comes to the server's node", async () => {
    const from = `[{ podSelector: { matchLabels: { app: client } } }, { ipBlock: { cidr: ${outsider.address}/32 } }]`;
    await lab.apply(policy("in", `{ podSelector: { matchLabels: { app: server } }, ingress: [{ from: ${from} }] }`), "-n", namespace);
    await matrixToBe({
      pod: { any: client, nearAtTwo: client },
      one: ownNode,
      two: {},
      outside: { anyAtOne: somebody, nearAtOne: outsider.address },
    });
    await lab.must(["-n", namespace, "delete", "networkpolicy", "in"]);
  }, 120_000);

  it("of a new pod is held to a policy from the first packet, although the proxy has not heard of the pod", async () => {
    const reaches = async (): Promise<boolean> => "server" in (await fromPod({ server: `${server}:8080` }));
    await eventually("the client to reach the server", reaches);
    await lab.apply(policy("out", "{ podSelector: {}, policyTypes: [Egress] }"), "-n", namespace);
    await eventually("the policy to hold", async () => !(await reaches()));
    await lab.mustLenj("pause", "node-2/proxy");
    try {
      await lab.apply(pod("new", "node-2", `command: [wget, -qO-, -T, "1", "http://${server}:8080/"]`), "-n", namespace);
      await eventually("the new pod to end", async () => ["Failed", "Succeeded"].includes(await field("pod/new", ".status.phase")));
      expect(await lab.must(["-n", namespace, "logs", "new"])).toContain("timed out");
    } finally {
      await lab.mustLenj("resume", "node-2/proxy");
    }
    // Under a policy for others a new pod is let go once it is known.
    await lab.apply(policy("out", "{ podSelector: { matchLabels: { app: client } }, policyTypes: [Egress] }"), "-n", namespace);
    await lab.apply(pod("free", "node-2", `command: [wget, -qO-, -T, "30", "http://${server}:8080/"]`), "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/free", "--timeout=60s"]);
    await lab.must(["-n", namespace, "delete", "networkpolicy", "out"]);
  }, 180_000);

  it("gets no answer from the pods of a frozen node, which go on as they were when it does", async () => {
    const answers = async (): Promise<string[]> =>
      Object.keys(await fromHost("node-1/kubelet", { server: `${server}:8080`, client: `${client}:8080` }));
    expect(await reader.type("lenj pause node-2")).toBe("node-2 paused until `lenj resume node-2`\n");
    expect(await answers()).not.toContain("client");
    await eventually("the other node's pod to answer", async () => (await answers()).includes("server"));
    expect(await lab.status()).toMatch(/^node-2 +is frozen$/m);
    expect(await reader.type("lenj resume node-2")).toBe("node-2 resumed\n");
    await eventually("both to answer", async () => (await answers()).length === 2);
    expect(await field("pod/client", ".status.containerStatuses[0].restartCount")).toBe("0");
  }, 120_000);

  it("is lost in one direction alone where a cut is one way", async () => {
    await reader.type("lenj partition node-1 node-2 --one-way");
    const [one, two] = await Promise.all([beside("node-1/kubelet", exchange, nodes.two), beside("node-2/kubelet", exchange, nodes.one)]);
    expect({ oneHears: Number(one) > 0, twoHeard: two }).toEqual({ oneHears: true, twoHeard: "0\n" });
    await lab.mustLenj("heal", "node-1", "node-2");
  }, 60_000);
});
