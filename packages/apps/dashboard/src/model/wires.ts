// Which hosts of a lab talk to each other, about what, and how much. Pure.
import type { LabStatus } from "@lenj/lab";
import type { HostRate } from "./messages.js";

export interface Wire {
  readonly a: string;
  readonly b: string;
  /** What is spoken on it. */
  readonly speaks: "Raft" | "etcd API" | "Kubernetes API" | "pods";
  /** From `a` to `b`, and back. */
  readonly there: number;
  readonly back: number;
  readonly isCut: boolean;
}

/** Pairs of nodes that are drawn at most: the busiest. */
const podWiresMax = 24;
/** Nodes greet each other without a pod having anything to say. */
const talkBytesPerSecond = 200;

export function wiresOf({ processes, nodes, cuts }: LabStatus, rates: readonly HostRate[]): Wire[] {
  const between = new Map(rates.map(({ from, to, bytesPerSecond }) => [`${from} ${to}`, bytesPerSecond]));
  const severed = new Set(cuts.map(([a, b]) => pairOf(a, b)));
  const wire = (a: string, b: string, speaks: Wire["speaks"]): Wire => ({
    a,
    b,
    speaks,
    there: between.get(`${a} ${b}`) ?? 0,
    back: between.get(`${b} ${a}`) ?? 0,
    isCut: severed.has(pairOf(a, b)),
  });
  const namesOf = (wanted: string): string[] => processes.filter(({ kind }) => kind === wanted).map(({ name }) => name);
  const stores = namesOf("store");
  const servers = namesOf("apiserver");
  const balancers = namesOf("balancer");
  const faces = balancers.length === 0 ? servers : balancers;
  const machines = nodes.map(({ name }) => name);
  const others = processes.filter(({ kind, name }) => !["store", "apiserver", "balancer"].includes(kind) && !name.includes("/"));
  const clients = [...others.map(({ name }) => name), ...machines];
  const pods = pairs(machines)
    .map(([a, b]) => wire(a, b, "pods"))
    .filter((pair) => rateOf(pair) > talkBytesPerSecond || pair.isCut)
    .sort((a, b) => rateOf(b) - rateOf(a));
  return [
    ...pairs(stores).map(([a, b]) => wire(a, b, "Raft")),
    ...servers.flatMap((server) => stores.map((store) => wire(server, store, "etcd API"))),
    ...balancers.flatMap((balancer) => servers.map((server) => wire(balancer, server, "Kubernetes API"))),
    ...faces.flatMap((face) => clients.map((client) => wire(client, face, "Kubernetes API"))),
    ...pods.slice(0, podWiresMax),
  ];
}

export const rateOf = ({ there, back }: Wire): number => there + back;

const pairOf = (a: string, b: string): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

const pairs = (names: readonly string[]): [string, string][] =>
  names.flatMap((a, position) => names.slice(position + 1).map((b): [string, string] => [a, b]));

/** "950 B/s", "12 kB/s", "3.4 MB/s". */
export function formatRate(bytesPerSecond: number): string {
  if (bytesPerSecond < 1_000) return `${Math.round(bytesPerSecond)} B/s`;
  if (bytesPerSecond < 1e6) return `${(bytesPerSecond / 1e3).toFixed(bytesPerSecond < 1e4 ? 1 : 0)} kB/s`;
  return `${(bytesPerSecond / 1e6).toFixed(1)} MB/s`;
}
