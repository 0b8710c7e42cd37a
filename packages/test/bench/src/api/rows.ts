// Requests of an administrator: bulk creation with h2load, and one large list.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { type LoadShape, runRequests, together } from "../store/h2load.js";
import { type Load, measure } from "../store/load.js";
import { ask } from "./ask.js";
import { pod } from "./objects.js";
import type { Side } from "./side.js";

export const core = "/api/v1/namespaces/default";
const protobuf = "application/vnd.kubernetes.protobuf";

export interface RequestRow {
  readonly path: string;
  readonly accept?: string;
  readonly body?: string;
  readonly shape: LoadShape;
}

const usual = { clients: 64, connections: 8 } as const;

export function runRow(side: Side, { path, accept = "application/json", body, shape }: RequestRow): Promise<Load> {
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
