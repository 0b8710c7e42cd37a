// The rows that client-go drives (generators/client-go), as a user whom RBAC authorizes.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { type Load, measure, type Times } from "../store/load.js";
import { ask } from "./ask.js";
import { userName } from "./credentials.js";
import { configMap, pod } from "./objects.js";
import type { Side } from "./side.js";

const execute = promisify(execFile);

export interface Job {
  readonly work: "create" | "pod" | "get" | "list" | "raw-list" | "watch";
  readonly requests: number;
  readonly clients: number;
  readonly connections: number;
  readonly object?: string;
  readonly writesPerSecond?: number;
}

export interface Row extends Job {
  readonly name: string;
  /** The sides take this many turns, each with a share of the requests. Default: 1. */
  readonly turns?: number;
}

/** In order: the lists read the pods that an earlier row created. */
export function clientRows(requests: number, watchers: number): Row[] {
  const usual = { requests, turns: 4, clients: 64, connections: 8, object: configMap({ generateName: "c-" }) };
  const lists = { clients: 4, connections: 4, writesPerSecond: 100 };
  return [
    { ...usual, name: "create, 3 KB", work: "create" },
    { ...usual, name: "create a pod", work: "pod", object: pod() },
    { ...usual, name: "get, 3 KB", work: "get", requests: 2 * requests },
    { ...lists, name: `list ${requests} pods under writes`, work: "list", requests: 20 },
    { ...lists, name: `list ${requests} pods under writes, no gzip or decoding`, work: "raw-list", requests: 16 },
    {
      name: `last of ${watchers} watchers has a write`,
      work: "watch",
      requests: 30,
      clients: watchers,
      // Every api-server accepts 100 streams on a connection.
      connections: Math.ceil(watchers / 100),
      object: JSON.stringify({ metadata: { generateName: "seen-" }, stringData: { value: "x".repeat(1_000) } }),
    },
  ];
}

/** Creates a namespace in which a Role grants the user what the rows need. */
export async function createNamespace(side: Side, name: string): Promise<void> {
  const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${name}`;
  const rule = { apiGroups: [""], resources: ["configmaps", "pods", "secrets"], verbs: ["create", "get", "list", "patch", "watch"] };
  const objects = {
    "/api/v1/namespaces": {},
    [`${rbac}/roles`]: { rules: [rule] },
    [`${rbac}/rolebindings`]: { roleRef: { kind: "Role", name }, subjects: [{ kind: "User", name: userName }] },
  };
  for (const [path, object] of Object.entries(objects)) {
    const { code } = await ask(side, path, JSON.stringify({ metadata: { name }, ...object }));
    if (code !== 201) throw new Error(`${side.name} responded to POST ${path} with ${code}`);
  }
}

export type Figures = Pick<Load, "perSecond" | "cpuMicros" | "p50Ms">;

/** By side. The order of turns is a, b, b, a, so that a change in the host's speed affects both sides. */
export async function runOnSides(
  binary: string,
  sides: readonly Side[],
  namespace: string,
  { turns = 1, ...job }: Row,
): Promise<Figures[]> {
  const runs = sides.map((side) => ({ side, loads: [] as Load[] }));
  const share = { ...job, requests: Math.ceil(job.requests / turns) };
  for (let turn = 0; turn < turns; turn += 1)
    for (const { side, loads } of turn % 2 === 0 ? runs : runs.toReversed()) loads.push(await runJob(binary, side, namespace, share));
  return runs.map(({ loads }) => {
    const mean = (read: (load: Load) => number): number => loads.reduce((sum, load) => sum + read(load), 0) / turns;
    return {
      perSecond: 1 / mean((load) => 1 / load.perSecond),
      cpuMicros: mean((load) => load.cpuMicros),
      p50Ms: mean((load) => load.p50Ms),
    };
  });
}

/** The CPU time is that of the api-server and its store. */
function runJob(binary: string, side: Side, namespace: string, job: Job): Promise<Load> {
  const { authorityFile: caFile, userToken: token } = side.options.credentials;
  return measure({ usage: () => side.usageWithStore() }, async () => {
    const { stdout } = await execute(binary, [JSON.stringify({ ...job, server: side.url, caFile, token, namespace })], {
      maxBuffer: 2 ** 28,
    });
    return JSON.parse(stdout) as Times;
  });
}
