// Sends the faults of service accounts to the lab's api-servers.
//
// A1. The faults are only in memory, so no restart of the lab or snapshot keeps them.
// A2. A supervisor gives them to an api-server as a flag, so it serves no request without them. Counting the hits sends them again.
// A3. A change succeeds when every api-server that has a process has confirmed it.
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { KeyedLock, messageOf } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import {
  type ApiFault,
  type ApiFaultRule,
  type ApiFaultSet,
  apiFaultsPath,
  apiFaultTypes,
  parseServiceAccountTarget,
  ruleOf,
  settingOf,
} from "@lenj/faults";
import { LabError } from "../../../api/errors.js";
import { readAdminCredentials } from "../../../state/drivers/admin-credentials.js";
import type { LabPaths } from "../../../topology/config.js";
import { type HitCounters, type ObjectFaultHandler, type ObjectFaultHandlers, PartialChangeError } from "../../backend.js";

/** Long enough for an api-server to start. */
const confirmTimeoutMs = 30_000;
const countTimeoutMs = 2_000;
const retryMs = 200;

export interface ApiServer {
  readonly name: string;
  /** HOST:PORT */
  readonly address: string;
  readonly state: "running" | "paused" | "down";
  /** Present if it is not Lenj's. */
  readonly program?: string | undefined;
}

export interface ApiServers {
  readonly paths: LabPaths;
  apiFaults: ApiFaultSet;
  observeApiServers(): readonly ApiServer[] | Promise<readonly ApiServer[]>;
}

/** In the order of the rules. */
interface Response {
  readonly problems?: readonly string[];
  readonly hits?: readonly number[];
}

export function apiFaultHandlers(servers: ApiServers, client: ApiClient): ObjectFaultHandlers {
  const lock = new KeyedLock();
  const without = (fault: ApiFault): ApiFaultRule[] => servers.apiFaults.rules.filter((rule) => settingOf(rule.fault) !== settingOf(fault));
  /** Returns the problem that the servers have with the last rule. */
  const publish = async (rules: readonly ApiFaultRule[]): Promise<string | undefined> => {
    servers.apiFaults = { generation: servers.apiFaults.generation + 1, rules };
    const problems = await Promise.all((await servers.observeApiServers()).map((server) => confirm(servers, server)));
    return problems.includes("") ? undefined : problems.find(Boolean);
  };
  const partial = (error: unknown): never => {
    throw new PartialChangeError(error);
  };
  const handler: ObjectFaultHandler<ApiFault["type"]> = {
    check: async ({ type }) => {
      const replaced = (await servers.observeApiServers()).find(({ program }) => program !== undefined);
      if (replaced !== undefined)
        throw new LabError(
          "UNIMPLEMENTED",
          `The ${type} fault on a service account needs Lenj's api-server, but ${replaced.name} runs ${replaced.program}`,
        );
    },
    inject: async (fault) => {
      for (const server of await servers.observeApiServers()) checkNotPaused(server);
      const { namespace = "", name = "" } = parseServiceAccountTarget(fault.target) ?? {};
      const selection = { namespace, fieldSelector: `metadata.name=${name}`, signal: AbortSignal.timeout(confirmTimeoutMs) };
      const { items, resourceVersion } = await client.list(resources.serviceAccounts, selection);
      const hint = namespace === "kube-system" ? ". A controller's account appears at its first request; you can create it earlier." : "";
      if (items.length === 0)
        throw new LabError("NOT_FOUND", `Service account "${name}" does not exist in namespace "${namespace}"${hint}`);
      await lock.run("", async () => {
        const before = servers.apiFaults.rules;
        const problem = await publish([...without(fault), ruleOf(fault, Number(resourceVersion))]).catch(partial);
        if (problem === undefined) return;
        await publish(before).catch(partial);
        throw new LabError("INVALID_ARGUMENT", problem);
      });
    },
    clear: (fault) => lock.run("", async () => void (await publish(without(fault)))),
    countHits: async (fault) => {
      const { apiFaults, paths } = servers;
      const position = apiFaults.rules.findIndex((rule) => settingOf(rule.fault) === settingOf(fault));
      const count = async (server: ApiServer): Promise<[string, number]> => {
        const { hits = [] } = await send(paths, apiFaults, server, AbortSignal.timeout(countTimeoutMs));
        return [`${server.name} ${JSON.stringify(apiFaults.rules[position])}`, hits[position] ?? 0];
      };
      return position < 0 ? {} : await countOnEach(await servers.observeApiServers(), count);
    },
  };
  return Object.fromEntries(apiFaultTypes.map((type) => [type, handler]));
}

function checkNotPaused({ name, state }: ApiServer): void {
  if (state === "paused") throw new Error(`${name} is paused, so its API faults cannot change. Use \`lenj resume ${name}\`.`);
}

/** The server's problem with the last rule, or "". Undefined if the server is down. */
async function confirm(servers: ApiServers, first: ApiServer): Promise<string | undefined> {
  const signal = AbortSignal.timeout(confirmTimeoutMs);
  for (let server: ApiServer | undefined = first; server !== undefined && server.state !== "down";) {
    checkNotPaused(server);
    try {
      return (await send(servers.paths, servers.apiFaults, server, signal)).problems?.at(-1) ?? "";
    } catch (cause) {
      if (signal.aborted) throw new Error(`${server.name} has not confirmed its API faults: ${messageOf(cause)}`, { cause });
      await sleep(retryMs);
      server = (await servers.observeApiServers()).find(({ name }) => name === first.name);
    }
  }
  return undefined;
}

/** What a priority level has rejected, for each api-server. */
export async function countRejections(servers: Omit<ApiServers, "apiFaults">, level: string): Promise<HitCounters> {
  const count = async (server: ApiServer): Promise<[string, number]> => {
    const lines = (await call(servers.paths, server, "/metrics", undefined, AbortSignal.timeout(countTimeoutMs))).split("\n");
    const own = lines.filter((line) => line.startsWith("apiserver_flowcontrol_rejected_requests_total{") && line.includes(`"${level}"`));
    return [server.name, own.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0)];
  };
  return await countOnEach(await servers.observeApiServers(), count);
}

/** Leaves out the servers that do not respond. */
async function countOnEach(servers: readonly ApiServer[], count: (server: ApiServer) => Promise<[string, number]>): Promise<HitCounters> {
  const results = await Promise.allSettled(servers.filter(({ state }) => state === "running").map(count));
  return Object.fromEntries(results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : [])));
}

/** A PUT if there is a body, and otherwise a GET. */
async function call(paths: LabPaths, { address }: ApiServer, path: string, body: string | undefined, signal: AbortSignal): Promise<string> {
  const method = body === undefined ? "GET" : "PUT";
  const sent = request(`https://${address}${path}`, { method, agent: false, ...readAdminCredentials(paths), signal });
  // `once` and `text` report errors.
  sent.on("error", () => {}).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(await text(response));
  return await text(response);
}

async function send(paths: LabPaths, faults: ApiFaultSet, server: ApiServer, signal: AbortSignal): Promise<Response> {
  const body = await call(paths, server, apiFaultsPath, JSON.stringify(faults), signal);
  const { generation, ...rest } = JSON.parse(body) as Response & { generation?: number };
  if (generation !== faults.generation) throw new Error(body);
  return rest;
}
