// Run by large-tables.int.test.ts in new user and network namespaces. Changes large tables while clients connect, and prints what they saw.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout } from "node:timers/promises";
import { silentLogger } from "@lenj/base";
import { NftTables } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import { planPolicies } from "../core/policy/policy-plan.js";
import { formatPolicies, formatPolicyChange } from "../core/policy/policy-table.js";
import type { ServicePort } from "../core/service-map.js";
import { KernelRules } from "../drivers/kernel-rules.js";

const nodeIP = "10.200.1.1";
const addressOf = (prefix: string, number: number): string => `${prefix}.${number >> 7}.${(number & 127) + 1}`;
const range = (length: number, first = 0): number[] => Array.from({ length }, (_, offset) => first + offset);

/** The address that responded, or the error's code. */
const request = (host: string, port: number, localAddress = nodeIP): Promise<string> =>
  new Promise((resolve) => {
    const socket = connect({ host, port, localAddress });
    socket.on("data", (data) => resolve(String(data))).on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? ""));
  });

/** The distinct results of `probe` while `change` runs. */
async function during(change: () => Promise<unknown>, probe: () => Promise<string[]>): Promise<string[]> {
  const seen = new Set<string>();
  const state = { isDone: false };
  const changed = change().finally(() => (state.isDone = true));
  changed.catch(() => {}); // It is awaited below.
  for (; !state.isDone; await setTimeout(10)) seen.add((await probe()).join(" "));
  await changed;
  return [...seen];
}

function service(number: number, endpoints: readonly number[], affinitySeconds?: number): [string, ServicePort[]] {
  const clusterEndpoints = endpoints.map((one) => ({ ip: addressOf("10.244", one), port: 8080, isLocal: false }));
  const addresses = { port: 80, clusterIPs: [addressOf("10.96", number)], externalIPs: [], nodePort: 30_000 + number };
  const local = { internalLocal: false, externalLocal: false, localEndpoints: [] };
  return [`s${number}`, [{ name: `s${number}`, protocol: "tcp", ...addresses, ...local, affinitySeconds, clusterEndpoints }]];
}

async function services(): Promise<object> {
  const start = (): KernelRules => new KernelRules(silentLogger, { clusterCIDR: "10.244.0.0/16", nodeIPs: [nodeIP] });
  const first = [service(0, [0]), service(1, range(200), 600)];
  const others = [
    service(2, range(8_000)),
    ...range(1_000, 3).map((number) => service(number, [0, 1, 2], number % 10 === 0 ? 60 : undefined)),
  ];
  const probe = (): Promise<string[]> => Promise.all([request("10.96.0.1", 80), request(nodeIP, 30_000), request("10.96.0.2", 80)]);
  let rules = start();
  await rules.syncRules(new Map(first));
  const before = (await probe()).join(" ");
  const seen = await during(async () => {
    await rules.syncRules(new Map(others));
    rules.close();
    rules = start();
    await rules.syncRules(new Map([...first, ...others]));
    await rules.syncRules(new Map([service(1_002, [7])]));
  }, probe);
  const last = await request(nodeIP, 31_002);
  const spread = new Set<number>();
  for (const _ of range(200)) spread.add(Number((await request("10.96.0.3", 80)).split(".")[2]) >> 4);
  rules.close();
  await start().syncRules(new Map(first.slice(0, 1)));
  const left = execFileSync("nft", ["list", "ruleset"], { encoding: "utf8" }).match(/^\s*(chain ext-|set aff-)/gm);
  return { before, seen, last, quarters: [...spread].sort(), left: left?.length };
}

async function policies(): Promise<object> {
  const pod = (number: number): corev1.Pod => ({
    metadata: { namespace: "default", name: `p${number}`, labels: { allowed: String(number !== 1) } },
    spec: { nodeName: number === 0 ? "here" : "there", containers: [] },
    status: { phase: "Running", podIP: addressOf("10.244", number), podIPs: [{ ip: addressOf("10.244", number) }] },
  });
  const except = range(8_000).map((number) => `${addressOf("10.244", 2 * number + 1)}/32`);
  const from = [{ podSelector: { matchLabels: { allowed: "true" } } }, { ipBlock: { cidr: "10.244.0.0/16", except } }];
  const spec = { podSelector: {}, policyTypes: ["Ingress" as const], ingress: [{ from }] };
  const plan = (count: number, ingress = spec.ingress): ReturnType<typeof planPolicies> =>
    planPolicies({
      policies: [{ metadata: { namespace: "default", name: "a" }, spec: { ...spec, ingress } }],
      namespaces: [],
      pods: range(count).map(pod),
      nodeName: "here",
    });
  // Nothing is forwarded in one namespace, and a refusal is seen at once.
  const local = (script: string): string =>
    script.replaceAll("hook forward", "hook input").replaceAll(/\bdrop$/gm, "reject with tcp reset");
  const probe = (): Promise<string[]> => Promise.all([1, 2].map((number) => request("10.244.0.1", 8080, addressOf("10.244", number))));
  const [large, small] = [plan(15_000), plan(2, [{ from: from.slice(0, 1) }])];
  await new NftTables().execute(local(formatPolicies(plan(3, [{ from: from.slice(0, 1) }]))));
  const tables = new NftTables();
  const seen = await during(async () => {
    for (const restarted of [new NftTables(), new NftTables(), tables]) await restarted.execute(local(formatPolicies(large)));
  }, probe);
  const byBlock = await Promise.all([15_500, 15_501].map((number) => request("10.244.0.1", 8080, addressOf("10.244", number))));
  await tables.execute(local(formatPolicyChange(large, small)));
  return { seen, byBlock, after: await probe() };
}

await once(createServer((socket) => socket.on("error", () => {}).end(socket.localAddress ?? "")).listen(8080, "0.0.0.0"), "listening");
process.stdout.write(JSON.stringify(await (process.argv[2] === "services" ? services() : policies())), () => process.exit(0));
