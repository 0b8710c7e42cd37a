// What `npm run bench:api` measures, in order. A row runs on both sides in turn.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent } from "node:https";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { type LoadShape, runRequests, together } from "../store/h2load.js";
import { type Load, measure, median } from "../store/load.js";
import { ask } from "./ask.js";
import { configMap, pod } from "./objects.js";
import type { Side } from "./side.js";
import { Watchers } from "./watchers.js";

export const core = "/api/v1/namespaces/default";
const protobuf = "application/vnd.kubernetes.protobuf";

export interface RequestRow {
  readonly part: "create" | "get" | "pod" | "list";
  readonly name: string;
  readonly path: string;
  readonly accept?: string;
  readonly body?: string;
  readonly shape: LoadShape;
}

const usual = { clients: 64, connections: 8 } as const;
const few = { clients: 4, connections: 4 } as const;

/** `requests`: of a row with small answers. */
export function requestRows(requests: number): RequestRow[] {
  const lists = Math.max(4, Math.round(requests / 100));
  return [
    {
      part: "create",
      name: "create, 3 KB",
      path: `${core}/configmaps`,
      body: configMap({ generateName: "c-" }),
      shape: { ...usual, requests },
    },
    { part: "get", name: "get, 3 KB", path: `${core}/configmaps/read`, shape: { ...usual, requests: 2 * requests } },
    { part: "pod", name: "create a pod", path: `${core}/pods`, body: pod(), shape: { ...usual, requests } },
    { part: "list", name: "list 3,000 pods, JSON", path: `${core}/pods?limit=3000`, shape: { ...few, requests: lists } },
    {
      part: "list",
      name: "list 3,000 pods, protobuf",
      path: `${core}/pods?limit=3000`,
      accept: protobuf,
      shape: { ...few, requests: lists },
    },
  ];
}

export function runRow(side: Side, { path, accept = "application/json", body, shape }: Omit<RequestRow, "name" | "part">): Promise<Load> {
  return measure(side, async () => {
    const folder = mkdtempSync(`${tmpdir()}/lenj-h2load-`);
    try {
      const headers = [`authorization: Bearer ${side.options.credentials.token}`, `accept: ${accept}`];
      if (body !== undefined) writeFileSync(`${folder}/body`, body);
      const files = {
        body: body === undefined ? undefined : `${folder}/body`,
        log: `${folder}/times`,
        headers: body === undefined ? headers : [...headers, "content-type: application/json"],
      };
      return together([await runRequests([side.url + path], files, shape)]);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}

/** Makes pods until there are `count`, of which `present` are there. */
export async function fillPods(side: Side, present: number, count: number): Promise<void> {
  if (count > present) await runRow(side, { path: `${core}/pods`, body: pod(), shape: { ...usual, requests: count - present } });
}

const settleMs = 1_500;
const writesSeen = 15;

/** Time from a write until the last watcher has it: the middle one of several. */
export async function watchMs(side: Side, count: number): Promise<number> {
  const watchers = await Watchers.open(side, `${core}/secrets?watch=true&resourceVersion=0`, count);
  // Opening a connection is no part of a write.
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const body = JSON.stringify({ metadata: { generateName: "seen-" }, stringData: { value: "x".repeat(1_000) } });
  const write = async (): Promise<number> => {
    const allHaveIt = watchers.expect(1);
    const startedMs = performance.now();
    await Promise.all([ask(side, `${core}/secrets`, { body, agent }), allHaveIt()]);
    return performance.now() - startedMs;
  };
  try {
    await write();
    const times: number[] = [];
    for (let n = 0; n < writesSeen; n += 1) times.push(await write());
    return median(times);
  } finally {
    agent.destroy();
    watchers.close();
  }
}

export interface ListEffect {
  /** Of one list, alone. */
  readonly listMs: number;
  /** The longest that a small request took while the list was answered. */
  readonly slowestGetMs: number;
  readonly longestPauseMs: number | undefined;
}

/** What a list of every pod does to those who ask for little at the same time. */
export async function longList(side: Side, encoding: "json" | "protobuf"): Promise<ListEffect> {
  // The other server may still be clearing up after a list of its own.
  await sleep(settleMs);
  await side.longestPauseMs();
  let isDone = false;
  const startedMs = performance.now();
  const list = ask(side, `${core}/pods`, { accept: encoding === "json" ? "application/json" : protobuf }).finally(() => {
    isDone = true;
  });
  let slowestGetMs = 0;
  while (!isDone) {
    const askedMs = performance.now();
    await ask(side, `${core}/configmaps/read`);
    slowestGetMs = Math.max(slowestGetMs, performance.now() - askedMs);
  }
  const { code } = await list;
  if (code !== 200) throw new Error(`${side.name} responded to a list with ${code}`);
  return { listMs: performance.now() - startedMs, slowestGetMs, longestPauseMs: await side.longestPauseMs() };
}
