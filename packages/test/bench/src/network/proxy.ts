// How soon connections to Services go where they should: after a proxy's start, and after an endpoint has changed.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { discoveryv1 } from "@lenj/proto/k8s";
import type { ControlPlane } from "../cluster/control-plane.js";
import { ownProgram } from "../programs.js";
import { median } from "../store/load.js";
import { until } from "../until.js";
import type { NetworkSettings } from "./messages.js";

export interface Side {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
}

export const podAddresses = ["10.244.0.5", "10.244.0.6"] as const;
const podPort = 8080;
const clusterCIDR = "10.244.0.0/16";
const firstMsMax = 120_000;
const changeMsMax = 30_000;
const changes = 9;
const slices = { group: "discovery.k8s.io", version: "v1", resource: "endpointslices" };

/** Each pod answers with its own address. */
export async function servePods(): Promise<{ close(): void }> {
  const servers = podAddresses.map((ip) => createServer((socket) => socket.end(ip)).listen(podPort, ip));
  await Promise.all(servers.map((server) => once(server, "listening")));
  return { close: () => servers.forEach((server) => void server.close()) };
}

export function endpointSlice(position: number, address: string): discoveryv1.EndpointSlice {
  const name = `s${position}`;
  return {
    metadata: { name, namespace: "default", labels: { "kubernetes.io/service-name": name } },
    addressType: "IPv4",
    endpoints: [{ addresses: [address], conditions: { ready: true } }],
    ports: [{ port: podPort, protocol: "TCP" }],
  };
}

export function proxySides({ kubeconfig, folder }: ControlPlane, { kubeProxy }: NetworkSettings): Side[] {
  const own = [`--kubeconfig=${kubeconfig}`, "--hostname-override=n1", `--cluster-cidr=${clusterCIDR}`];
  const sides = [{ name: "lenj", program: ownProgram("proxy"), args: [...own, "--healthz-bind-address=127.0.0.1:10256"] }];
  if (kubeProxy === "") return sides;
  // As quick as it can be: by default it waits a second between two changes. It leaves the machine's connection tracking alone.
  const configuration = {
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    mode: "nftables",
    clientConnection: { kubeconfig, qps: 100, burst: 200 },
    hostnameOverride: "n1",
    clusterCIDR,
    healthzBindAddress: "127.0.0.1:10256",
    metricsBindAddress: "127.0.0.1:10249",
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: "0s", tcpCloseWaitTimeout: "0s" },
    nftables: { minSyncPeriod: "1ms", syncPeriod: "30s" },
  };
  writeFileSync(`${folder}/kube-proxy.json`, JSON.stringify(configuration));
  return [...sides, { name: "kube-proxy", program: kubeProxy, args: [`--config=${folder}/kube-proxy.json`] }];
}

/** `addresses` are the Services'. Leaves no rules behind. */
export async function measureProxy(
  plane: ControlPlane,
  { name, program, args }: Side,
  addresses: readonly string[],
): Promise<{ readonly firstMs: number; readonly changeMs: number; readonly megabytes: number }> {
  const startedMs = performance.now();
  plane.run("proxy", program, args);
  for (const address of [addresses.at(-1), addresses[0]] as string[])
    await until(`${name} serves ${address}`, { timeoutMs: firstMsMax, intervalMs: 1 }, async () => (await ask(address)) !== "");
  const firstMs = performance.now() - startedMs;
  await sleep(2_000);
  const times: number[] = [];
  for (let n = 0; n < changes; n += 1) times.push(await changeEndpoint(plane, (n * 517) % addresses.length, addresses));
  const megabytes = plane.usage("proxy").residentBytes / 1e6;
  await plane.stop("proxy");
  execFileSync("nft", ["flush", "ruleset"]);
  return { firstMs, changeMs: median(times), megabytes };
}

async function changeEndpoint({ client }: ControlPlane, position: number, addresses: readonly string[]): Promise<number> {
  const address = addresses[position] as string;
  const wanted = (await ask(address)) === podAddresses[0] ? podAddresses[1] : podAddresses[0];
  const key = { namespace: "default", name: `s${position}` };
  await client.patch(slices, key, { type: "merge", body: { endpoints: endpointSlice(position, wanted).endpoints } });
  const changedMs = performance.now();
  await until(`${address} leads to ${wanted}`, { timeoutMs: changeMsMax, intervalMs: 1 }, async () => (await ask(address)) === wanted);
  const tookMs = performance.now() - changedMs;
  // Both proxies take changes that follow one another together.
  await sleep(300);
  return tookMs;
}

/** Who answers there; "" for nobody. */
function ask(host: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host, port: 80, timeout: 200 });
    let text = "";
    socket.on("data", (bytes: Buffer) => (text += bytes.toString()));
    socket.on("timeout", () => socket.destroy());
    socket.on("error", () => {}); // "close" follows.
    socket.on("close", () => resolve(text));
  });
}
