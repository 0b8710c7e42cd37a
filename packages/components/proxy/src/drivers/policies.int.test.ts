// NetworkPolicies in a real kernel: pods are network namespaces around a router that has the rules.

import { spawnSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import type { IPFamily } from "../core/ip-family.js";
import type { ClusterNetworkPolicy } from "../core/policy/cluster-policy.js";
import { planPolicies } from "../core/policy/policy-plan.js";
import { formatNoPolicies, formatPolicies } from "../core/policy/policy-table.js";

interface Family {
  readonly name: IPFamily;
  readonly addresses: Readonly<Record<string, string>>;
  readonly router: string;
  readonly range: string;
  readonly bits: 32 | 128;
}

const families: readonly Family[] = [
  {
    name: "IPv4",
    addresses: { a: "10.244.0.2", b: "10.244.0.3", c: "10.244.0.4" },
    router: "10.200.0.1",
    range: "10.244.0.0/24",
    bits: 32,
  },
  {
    name: "IPv6",
    addresses: { a: "fd00:10:244::2", b: "fd00:10:244::3", c: "fd00:10:244::4" },
    router: "fd00:10:200::1",
    range: "fd00:10:244::/64",
    bits: 128,
  },
];

/** A pod: answers at two ports, and on a line of input tells which of all pods' ports answer it. */
const podProgram = `
  const net = require("node:net");
  const [name, addresses] = [process.argv[1], JSON.parse(process.argv[2])];
  const servers = [80, 81].map((port) => net.createServer((socket) => socket.end()).listen(port, "::"));
  const answers = (to, host, port) => new Promise((resolve) => {
    const socket = net.connect({ host, port });
    socket.on("error", () => resolve([]));
    socket.on("connect", () => { socket.destroy(); resolve([name + ">" + to + ":" + port]); });
  });
  process.stdin.on("data", async () => {
    const found = await Promise.all(Object.entries(addresses).flatMap(([to, host]) => [80, 81].map((port) => answers(to, host, port))));
    console.log(found.flat().join(" "));
  });
  Promise.all(servers.map((server) => new Promise((resolve) => server.on("listening", resolve)))).then(() => console.log("up"));`;

/** The router's: installs each script in turn and asks the pods. */
const routerProgram = `
  import { execFileSync, spawn } from "node:child_process";
  import { createInterface } from "node:readline";
  const { ADDRESSES, POD, SCRIPTS } = process.env;
  const pods = Object.keys(JSON.parse(ADDRESSES)).map((name) => {
    const child = spawn("ip", ["netns", "exec", name, process.execPath, "-e", POD, name, ADDRESSES], { stdio: ["pipe", "pipe", "inherit"] });
    return { child, lines: createInterface({ input: child.stdout })[Symbol.asyncIterator]() };
  });
  const hear = async ({ lines }) => (await lines.next()).value;
  await Promise.all(pods.map(hear));
  const results = [];
  for (const script of JSON.parse(SCRIPTS)) {
    execFileSync("nft", ["-f", "-"], { input: script });
    for (const { child } of pods) child.stdin.write("go\\n");
    results.push((await Promise.all(pods.map(hear))).flatMap((line) => line.split(" ")).filter(Boolean).sort());
  }
  console.log(JSON.stringify(results));
  process.exit(0);`;

/** For each script of rules: which pods' ports answer which pods, written "a>b:80". */
function reached({ addresses, router, bits }: Family, scripts: readonly string[]): string[][] {
  const noCheck = bits === 128 ? " nodad" : "";
  const attach = Object.entries(addresses).flatMap(([name, address]) => [
    `ip netns add ${name}`,
    `ip link add lenj-${name} type veth peer name eth0 netns ${name}`,
    `ip link set lenj-${name} up`,
    `ip addr add ${router}/${bits} dev lenj-${name}${noCheck}`,
    `ip route add ${address} dev lenj-${name}`,
    `ip -n ${name} addr add ${address}/${bits} dev eth0${noCheck}`,
    `ip -n ${name} link set lo up`,
    `ip -n ${name} link set eth0 up`,
    `ip -n ${name} route add ${router} dev eth0`,
    `ip -n ${name} route add default via ${router} dev eth0`,
  ]);
  const setup = [
    "mount -t tmpfs tmpfs /run && mkdir -p /run/netns",
    "ip link set lo up && echo 1 > /proc/sys/net/ipv4/ip_forward && echo 1 > /proc/sys/net/ipv6/conf/all/forwarding",
    ...attach,
    'exec "$NODE" --input-type=module -e "$ROUTER"',
  ];
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
  const result = spawnSync("unshare", [...namespaces, "sh", "-ec", setup.join("\n")], {
    encoding: "utf8",
    env: {
      ...process.env,
      NODE: process.execPath,
      ROUTER: routerProgram,
      POD: podProgram,
      ADDRESSES: JSON.stringify(addresses),
      // Refused at once instead of dropped: nobody has to wait to know that no answer comes.
      SCRIPTS: JSON.stringify(scripts.map((script) => script.replaceAll(/\bdrop$/gm, "reject with tcp reset"))),
    },
  });
  if (result.status !== 0) throw new Error(result.stderr);
  return JSON.parse(result.stdout) as string[][];
}

const podsOf = ({ addresses }: Family): corev1.Pod[] =>
  Object.entries(addresses).map(([name, podIP]) => ({
    metadata: { name, namespace: "shop", labels: { app: name } },
    spec: { nodeName: "node-1", containers: [{ name: "c", ports: [{ name: "second", containerPort: 81 }] }] },
    status: { phase: "Running", podIP, podIPs: [{ ip: podIP }] },
  }));
const only = (app: string) => ({ podSelector: { matchLabels: { app } } });
const all = ["a", "b", "c"].flatMap((from) => ["a", "b", "c"].flatMap((to) => [`${from}>${to}:80`, `${from}>${to}:81`]));

for (const family of families)
  describeNeeding(["root", "ip", "nft"], `NetworkPolicies in the kernel, ${family.name}`, () => {
    const planned = (...specs: networkingv1.NetworkPolicySpec[]): string => plannedWith([], ...specs);
    const plannedWith = (clusterPolicies: readonly ClusterNetworkPolicy[], ...specs: networkingv1.NetworkPolicySpec[]): string =>
      formatPolicies(
        planPolicies({
          clusterPolicies,
          pods: podsOf(family),
          nodeName: "node-1",
          family: family.name,
          namespaces: [{ metadata: { name: "shop" } }],
          podRanges: families.map(({ range }) => range),
          policies: specs.map((spec, position) => ({ metadata: { name: `p${position}`, namespace: "shop", uid: `p${position}` }, spec })),
        }),
        family.name,
      );
    const byName: networkingv1.NetworkPolicySpec = {
      ...only("b"),
      policyTypes: ["Ingress"],
      ingress: [{ from: [only("a")], ports: [{ port: "second" }] }],
    };
    const out: networkingv1.NetworkPolicySpec = {
      ...only("a"),
      policyTypes: ["Egress"],
      egress: [{ to: [{ ipBlock: { cidr: family.range, except: [`${family.addresses["c"]}/${family.bits}`] } }] }],
    };
    const closed: networkingv1.NetworkPolicySpec = { ...only("b"), policyTypes: ["Ingress"] };
    const open: networkingv1.NetworkPolicySpec = { ...closed, ingress: [{ ports: [{ port: 80 }] }] };
    const pods = (app: string) => ({ pods: { namespaceSelector: {}, podSelector: { matchLabels: { app } } } });
    const cluster = (clusterPolicies: readonly ClusterNetworkPolicy["spec"][], ...specs: networkingv1.NetworkPolicySpec[]): string =>
      plannedWith(
        clusterPolicies.map((spec, position) => ({ metadata: { name: `c${position}` }, spec })),
        ...specs,
      );
    /** Before the status of c names its address. */
    const early = (spec: networkingv1.NetworkPolicySpec): string =>
      formatPolicies(
        planPolicies({
          pods: podsOf(family).slice(0, 2),
          nodeName: "node-1",
          podRanges: [family.range],
          family: family.name,
          namespaces: [],
          policies: [{ metadata: { name: "p", namespace: "shop" }, spec }],
        }),
        family.name,
      );
    let results: string[][];

    beforeAll(() => {
      results = reached(family, [
        ...[formatNoPolicies(family.name), planned(byName), planned(out, closed, open), formatNoPolicies(family.name)],
        cluster(
          [
            // Of two with the same subject the lower number counts; what it passes on, NetworkPolicies decide.
            { tier: "Admin", priority: 2, subject: pods("b"), ingress: [{ action: "Accept", from: [{ namespaces: {} }] }] },
            {
              tier: "Admin",
              priority: 1,
              subject: pods("b"),
              ingress: [
                { action: "Deny", from: [pods("a")], protocols: [{ tcp: { destinationPort: { number: 80 } } }] },
                { action: "Pass", from: [pods("c")] },
              ],
            },
            // Overridden where a NetworkPolicy selects the pod.
            { tier: "Baseline", priority: 1, subject: { namespaces: {} }, ingress: [{ action: "Deny", from: [{ namespaces: {} }] }] },
            { tier: "Baseline", priority: 0, subject: pods("c"), ingress: [{ action: "Accept", from: [pods("a")] }] },
          ],
          closed,
        ),
        cluster([
          {
            tier: "Admin",
            priority: 0,
            subject: pods("a"),
            egress: [
              { action: "Accept", to: [pods("b")], protocols: [{ destinationNamedPort: "second" }] },
              { action: "Deny", to: [{ networks: [family.range] }] },
            ],
          },
        ]),
        early({ ...only("c"), policyTypes: ["Egress"] }),
        early({ ...only("c"), policyTypes: ["Ingress"] }),
      ]);
    }, 120_000);

    it("let everything through where there is none, and again when the last has gone", () => {
      expect(results[0]).toEqual(all);
      expect(results[3]).toEqual(all);
    });

    it("let in what one allows, by pod and by the name of a port; a pod always reaches itself", () => {
      expect(results[1]).toEqual(all.filter((path) => !path.includes(">b:") || ["a>b:81", "b>b:80", "b>b:81"].includes(path)));
    });

    it("come after what administrators decided, and before what they have as a rule", () => {
      expect(results[4]).toEqual(["a>a:80", "a>a:81", "a>b:81", "a>c:80", "a>c:81", "b>b:80", "b>b:81", "c>c:80", "c>c:81"]);
      expect(results[5]).toEqual(all.filter((path) => !["a>b:80", "a>c:80", "a>c:81"].includes(path)));
    });

    it("hold back a pod whose address is not known yet, in the direction that they speak of", () => {
      expect(results[6]).toEqual(all.filter((path) => !/^c>[ab]/.test(path)));
      expect(results[7]).toEqual(all.filter((path) => !/^[ab]>c/.test(path)));
    });

    it("need the leave of both sides, and add up", () => {
      expect(results[2]).toEqual(all.filter((path) => !path.startsWith("a>c") && !["a>b:81", "c>b:81"].includes(path)));
    });
  });
