import { Quantity } from "@lenj/apimachinery";
import { type KubeObject, resources } from "@lenj/client";
import type { corev1, metricsv1beta1 } from "@lenj/proto/k8s";
import { findType } from "../api/resource-types.js";
import { selectorQuery } from "../api/targets.js";
import { nameOf } from "../api/workloads.js";
import { UsageError } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, noHeadersFlag, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { formatRows } from "../print/columns.js";
import { sortBy } from "../print/order.js";

/** Millicores and bytes. */
interface Usage {
  readonly cpu: number;
  readonly memory: number;
}

const flags = { ...selectorFlag, ...noHeadersFlag, "--sort-by=RESOURCE": "cpu or memory, highest first" };
const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)}Mi`;

export const topNode: Subcommand = {
  name: "top node",
  aliases: ["nodes", "no"],
  usage: "[NODE]",
  summary: "Show the CPU and memory use of nodes",
  flags,
  async run(call) {
    const metrics = await readMetrics<metricsv1beta1.NodeMetrics>(call, "nodes", undefined, ({ usage }) => sum([usage]));
    if (metrics.length === 0) throw new Error("metrics not available yet");
    const nodes = await call.api.list<corev1.Node>({ type: resources.nodes }, selectorQuery(call));
    const rows = metrics.map((one) => {
      const used = sum([one.usage]);
      const total = sum([nodes.find((node) => nameOf(node) === nameOf(one))?.status?.allocatable]);
      const percent = (resource: keyof Usage): string => `${Math.floor((used[resource] / total[resource]) * 100)}%`;
      return [nameOf(one), `${used.cpu}m`, percent("cpu"), mebibytes(used.memory), percent("memory")];
    });
    for (const name of call.args.length === 0 ? nodes.map(nameOf) : [])
      if (!rows.some(([shown]) => shown === name)) rows.push([name, ...Array<string>(4).fill("<unknown>")]);
    print(call, ["NAME", "CPU(cores)", "CPU(%)", "MEMORY(bytes)", "MEMORY(%)"], rows);
  },
};

export const topPod: Subcommand = {
  name: "top pod",
  aliases: ["pods", "po"],
  usage: "[POD]",
  summary: "Show the CPU and memory use of pods",
  flags: { ...flags, ...allNamespacesFlag, "--containers": "show each container" },
  async run(call) {
    const total = ({ containers = [] }: metricsv1beta1.PodMetrics): Usage => sum(containers.map(({ usage }) => usage));
    const metrics = await readMetrics(call, "pods", call.scope, total);
    if (metrics.length === 0) {
      const pods = await call.api.list({ type: resources.pods, namespace: call.scope }, selectorQuery(call));
      if (pods.length > 0) throw new Error("metrics not available yet");
      return call.reportNothingFound();
    }
    const byContainer = call.flags.is("containers");
    const cells = ({ cpu, memory }: Usage): string[] => [`${cpu}m`, mebibytes(memory)];
    const scoped = (row: string[]): string[] => row.slice(call.scope === undefined ? 0 : 1);
    const rows = metrics.flatMap((pod) => {
      const parts = byContainer
        ? sortBy(pod.containers ?? [], ({ name = "" }) => name).map(({ name = "", usage }) => [name, ...cells(sum([usage]))])
        : [cells(total(pod))];
      return parts.map((part) => scoped([pod.metadata?.namespace ?? "", nameOf(pod), ...part]));
    });
    print(call, scoped(["NAMESPACE", ...(byContainer ? ["POD"] : []), "NAME", "CPU(cores)", "MEMORY(bytes)"]), rows);
  },
};

async function readMetrics<T extends KubeObject>(
  call: Invocation,
  resource: string,
  namespace: string | undefined,
  usageOf: (metrics: T) => Usage,
): Promise<T[]> {
  const order = call.flags.choice("sort-by", ["cpu", "memory"]);
  const [name] = call.args;
  if (call.args.length > (call.flags.has("selector") ? 0 : 1)) throw new UsageError("give one NAME or a selector");
  const type = findType(await call.types(), `${resource}.metrics.k8s.io`);
  if (type === undefined) throw new Error("Metrics API not available");
  const metrics =
    name === undefined
      ? await call.api.list<T>({ type, namespace }, selectorQuery(call))
      : [await call.api.get<T>({ type, namespace, name })];
  return sortBy(metrics, (one) => (order === undefined ? (one.metadata?.namespace ?? "") : -usageOf(one)[order]), nameOf);
}

function sum(lists: readonly (Readonly<Record<string, string | number>> | undefined)[]): Usage {
  const total = (name: string): Quantity => lists.reduce((partial, list) => partial.add(Quantity.parse(list?.[name] ?? 0)), Quantity.of(0));
  return { cpu: total("cpu").milliValue(), memory: total("memory").value() };
}

function print(call: Invocation, header: string[], rows: string[][]): void {
  call.io.stdout(formatRows([...(call.flags.is("no-headers") ? [] : [header]), ...rows].map((row) => [...row, ""])));
}
