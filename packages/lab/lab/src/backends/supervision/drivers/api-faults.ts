// Sends the faults of service accounts to the lab's api-servers.
//
// A1. The faults are only in the memory of the supervisor and its api-servers, so no crash, restart of the lab or snapshot keeps them.
// A2. An api-server gets them as a flag when it starts, so it serves no request without them.
// A3. A change succeeds when every api-server that has a process has confirmed it.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { KeyedLock, messageOf } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import { type ApiFault, type ApiFaultRule, apiFaultsPath, apiFaultTypes, parseServiceAccountTarget, ruleOf, settingOf } from "@lenj/faults";
import { LabError } from "../../../api/errors.js";
import type { ProcessSpec } from "../../../topology/spec.js";
import { type ObjectFaultHandler, type ObjectFaultHandlers, PartialChangeError } from "../../backend.js";
import type { LabSupervisor } from "./lab-supervisor.js";

/** Long enough for an api-server to start. */
const confirmTimeoutMs = 30_000;
const retryMs = 200;

export function apiFaultHandlers(supervisor: LabSupervisor, client: ApiClient): ObjectFaultHandlers {
  const lock = new KeyedLock();
  const without = (fault: ApiFault): ApiFaultRule[] =>
    supervisor.apiFaults.rules.filter((rule) => settingOf(rule.fault) !== settingOf(fault));
  /** Returns the problem that the servers have with the last rule. */
  const publish = async (rules: readonly ApiFaultRule[]): Promise<string | undefined> => {
    supervisor.apiFaults = { generation: supervisor.apiFaults.generation + 1, rules };
    const problems = await Promise.all(supervisor.apiServers.map((server) => confirm(supervisor, server)));
    return problems.includes("") ? undefined : problems.find(Boolean);
  };
  const partial = (error: unknown): never => {
    throw new PartialChangeError(error);
  };
  const handler: ObjectFaultHandler<ApiFault["type"]> = {
    check: ({ type }) => {
      const replaced = supervisor.apiServers.find(({ program }) => program !== undefined);
      if (replaced !== undefined)
        throw new LabError(
          "UNIMPLEMENTED",
          `The ${type} fault on a service account needs Lenj's api-server, but ${replaced.name} runs ${replaced.program}`,
        );
    },
    inject: async (fault) => {
      for (const server of supervisor.apiServers) checkNotPaused(supervisor, server);
      const { namespace = "", name = "" } = parseServiceAccountTarget(fault.target) ?? {};
      const selection = { namespace, fieldSelector: `metadata.name=${name}`, signal: AbortSignal.timeout(confirmTimeoutMs) };
      const { items, resourceVersion } = await client.list(resources.serviceAccounts, selection);
      const hint = namespace === "kube-system" ? ". A controller's account appears at its first request; you can create it earlier." : "";
      if (items.length === 0)
        throw new LabError("NOT_FOUND", `Service account "${name}" does not exist in namespace "${namespace}"${hint}`);
      await lock.run("", async () => {
        const before = supervisor.apiFaults.rules;
        const problem = await publish([...without(fault), ruleOf(fault, Number(resourceVersion))]).catch(partial);
        if (problem === undefined) return;
        await publish(before).catch(partial);
        throw new LabError("INVALID_ARGUMENT", problem);
      });
    },
    clear: (fault) => lock.run("", async () => void (await publish(without(fault)))),
  };
  return Object.fromEntries(apiFaultTypes.map((type) => [type, handler]));
}

function checkNotPaused(supervisor: LabSupervisor, { name }: ProcessSpec): void {
  if (supervisor.process(name).isPaused)
    throw new Error(`${name} is paused, so its API faults cannot change. Use \`lenj resume ${name}\`.`);
}

/** The server's problem with the last rule, or "". Undefined if the server is down. */
async function confirm(supervisor: LabSupervisor, server: ProcessSpec): Promise<string | undefined> {
  const signal = AbortSignal.timeout(confirmTimeoutMs);
  while (supervisor.process(server.name).pid() !== undefined) {
    checkNotPaused(supervisor, server);
    try {
      return await send(supervisor, server, signal);
    } catch (cause) {
      if (signal.aborted) throw new Error(`${server.name} has not confirmed its API faults: ${messageOf(cause)}`, { cause });
      await sleep(retryMs);
    }
  }
  return undefined;
}

async function send({ paths, apiFaults }: LabSupervisor, { health }: ProcessSpec, signal: AbortSignal): Promise<string> {
  const [ca, cert, key] = ["ca.crt", "admin.crt", "admin.key"].map((file) => readFileSync(`${paths.pki}/${file}`));
  const sent = request(`https://${health}${apiFaultsPath}`, { method: "PUT", agent: false, ca, cert, key, signal });
  // `once` and `text` report errors.
  sent.on("error", () => {}).end(JSON.stringify(apiFaults));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  const body = await text(response);
  const { generation, problems = [] } = JSON.parse(body) as { generation?: number; problems?: string[] };
  if (generation !== apiFaults.generation) throw new Error(body);
  return problems.at(-1) ?? "";
}
