// The part of the network's benchmark that runs in a network of its own: a control plane, and what is measured for it.
import { execFileSync } from "node:child_process";
import type { ApiClient } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { each } from "../cluster/busy.js";
import { ControlPlane } from "../cluster/control-plane.js";
import { median } from "../store/load.js";
import { dnsSides, measureAnswers } from "./dns.js";
import type { NetworkRow, NetworkSettings } from "./messages.js";
import { endpointSlice, measureProxy, podAddresses, proxySides, servePods } from "./proxy.js";

const nodeName = "n1";
const namespace = "default";
const nodeAddress = "10.9.0.1";
const services = { group: "", version: "v1", resource: "services" };
const nodes = { group: "", version: "v1", resource: "nodes" };

const settings = JSON.parse(process.argv[2] ?? "{}") as NetworkSettings;
layNetwork();
const plane = await ControlPlane.start(`${settings.folder}/plane`);
const addresses = await createServices(plane.client, settings.services);
const pods = await servePods();

const figures = new Map<string, number[]>();
const note = (row: string, side: string, value: number): void => {
  const key = `${row}|${side}`;
  figures.set(key, [...(figures.get(key) ?? []), value]);
};
for (let round = 0; round < settings.rounds; round += 1) {
  for (const side of proxySides(plane, settings)) {
    const { firstMs, changeMs, megabytes } = await measureProxy(plane, side, addresses);
    note("all Services work after a start, ms", side.name, firstMs);
    note("a changed endpoint is in the kernel, ms", side.name, changeMs);
    note("memory of the proxy, MB", side.name, megabytes);
  }
  for (const side of dnsSides(plane, settings))
    note("DNS responses per second", side.name, await measureAnswers(plane, side, settings, addresses.length));
}
for (const row of new Set([...figures.keys()].map((key) => key.split("|")[0] as string))) {
  const sides = [...figures]
    .filter(([key]) => key.startsWith(`${row}|`))
    .map(([key, values]) => [key.split("|")[1] as string, median(values)] as const);
  process.stdout.write(`${JSON.stringify({ row, sides } satisfies NetworkRow)}\n`);
}
pods.close();
await plane.close();
process.exit(0);

/** Pods' addresses on the loopback device, the node's on one that leads nowhere. */
function layNetwork(): void {
  const steps = [
    "ip link set lo up",
    ...podAddresses.map((ip) => `ip address add ${ip}/32 dev lo`),
    ...["ip link add lenj0 type veth peer name lenj1", "ip link set lenj1 up", `ip address add ${nodeAddress}/24 dev lenj0`],
    ...["ip link set lenj0 up", "ip route add default via 10.9.0.2"],
  ];
  execFileSync("sh", ["-ec", steps.join("\n")]);
}

/** Services `s0`, `s1` and so on with an endpoint each; resolves with their addresses. */
async function createServices(client: ApiClient, count: number): Promise<string[]> {
  await client.create(nodes, {
    metadata: { name: nodeName },
    spec: { podCIDR: "10.244.0.0/24", podCIDRs: ["10.244.0.0/24"] },
  } as corev1.Node);
  const status = { addresses: [{ type: "InternalIP", address: nodeAddress }] };
  await client.patch(nodes, { name: nodeName }, { type: "merge", body: { status } }, { subresource: "status" });
  const found: string[] = [];
  const positions = Array.from({ length: count }, (_, position) => position);
  await each(positions, async (position) => {
    const metadata = { name: `s${position}`, namespace };
    const made = await client.create<corev1.Service>(services, { metadata, spec: { ports: [{ port: 80, targetPort: 8080 }] } });
    found[position] = made.spec?.clusterIP ?? "";
    await client.create({ group: "discovery.k8s.io", version: "v1", resource: "endpointslices" }, endpointSlice(position, podAddresses[0]));
  });
  return found;
}
