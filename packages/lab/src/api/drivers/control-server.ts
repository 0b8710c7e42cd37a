// The supervisor's ear: JSON over HTTP on a unix socket that only the lab's owner can open.
import { chmodSync, mkdirSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { dirname } from "node:path";
import { SystemClock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { PullRequestQueue } from "@lenj/images";
import { FaultKeeper, type LabChange } from "../../backends/fault-keeper.js";
import { type Supervisor, UnknownNameError } from "../../backends/namespaces/drivers/supervisor.js";
import { changeLab, type Parameters } from "../../backends/namespaces/faults/drivers/lab-changes.js";
import type { Refusals } from "../../backends/namespaces/faults/drivers/throttle.js";
import type { LoadBalancerPorts } from "../../backends/namespaces/network/drivers/load-balancer-ports.js";
import type { GroupNodes } from "../../backends/namespaces/nodes/drivers/group-nodes.js";
import { type LabStatus, type ProgressEvent, sessionHeader } from "../control.js";
import { sessionObject } from "./session-objects.js";
import { openTunnel } from "./tunnels.js";

export interface ControlHandlers {
  readonly supervisor: Supervisor;
  readonly status: () => Promise<LabStatus>;
  /** Past and future steps of the start; ends with "ready" or "failed". */
  readonly progress: () => AsyncIterable<ProgressEvent>;
  readonly stop: () => void;
  readonly wishes: PullRequestQueue;
  readonly ports: Pick<LoadBalancerPorts, "serve">;
  readonly refusals: Pick<Refusals, "refuse" | "accept">;
  /** Deletes the objects of experiments. Absent on a node that joined another host's lab. */
  readonly client?: Pick<ApiClient, "delete">;
  /** Says what the lab has then. */
  readonly scale: (nodes: number) => Promise<string>;
  /** Absent: this is a node of another machine's lab. */
  readonly groupNodes?: Pick<GroupNodes, "list" | "add" | "remove">;
}

/** Listens on `socketPath`. Returns the function that stops. */
export async function serveControl(socketPath: string, handlers: ControlHandlers): Promise<() => Promise<void>> {
  mkdirSync(dirname(socketPath), { recursive: true, mode: 0o700 });
  rmSync(socketPath, { force: true });
  const keeper = new FaultKeeper({ clock: new SystemClock(), log: (subject, text) => handlers.supervisor.events.add(subject, text) });
  const tunnels = new Set<Socket>();
  const server = createServer((request, response) => {
    handle(request, response, handlers, keeper).catch((error: unknown) => {
      const code = error instanceof UnknownNameError ? 404 : 409;
      if (response.headersSent) response.destroy();
      else
        response
          .writeHead(code, { "content-type": "application/json" })
          .end(JSON.stringify({ error: error instanceof Error ? error.message : String(error) }));
    });
  });
  server.on("connect", (request, socket) => openTunnel(request.url ?? "", socket, tunnels));
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(socketPath, resolve);
  });
  chmodSync(socketPath, 0o600);
  return () =>
    new Promise((resolve) => {
      keeper.close();
      for (const tunnel of tunnels) tunnel.destroy();
      server.close(() => resolve());
      server.closeAllConnections();
    });
}

async function handle(request: IncomingMessage, response: ServerResponse, handlers: ControlHandlers, keeper: FaultKeeper): Promise<void> {
  const { supervisor, status, progress, stop, wishes, ports, groupNodes } = handlers;
  const url = new URL(request.url ?? "/", "http://lab");
  const parameter = (name: string): string | undefined => url.searchParams.get(name) ?? undefined;
  if (url.pathname === "/group-nodes" && groupNodes !== undefined) {
    if (request.method === "PUT") await groupNodes.add(parameter("name") ?? "", parameter("group") ?? "");
    if (request.method === "DELETE") await groupNodes.remove(parameter("name") ?? "");
    answer(response, groupNodes.list());
    return;
  }
  switch (`${request.method} ${url.pathname}`) {
    case "GET /status":
      answer(response, {
        ...(await status()),
        hosts: supervisor.hosts.map(({ name }) => name),
        failedUndos: keeper.failures,
      } satisfies LabStatus);
      return;
    // The response stays open. The kernel closes it when the command dies, which ends the session.
    case "GET /session": {
      const id = keeper.openSession();
      response.once("close", () => void keeper.endSession(id));
      response.writeHead(200, { [sessionHeader]: id }).flushHeaders();
      return;
    }
    case "POST /session-end":
      await keeper.endSession(parameter("session") ?? "");
      answer(response, {});
      return;
    case "GET /flows":
      answer(response, await supervisor.flows());
      return;
    case "GET /wanted-images":
      wishes.serve(response);
      return;
    case "GET /wanted-ports":
      ports.serve(response);
      return;
    case "POST /listening":
      supervisor.events.add(`service/${parameter("name")}`, `answers at ${parameter("address")}`);
      answer(response, {});
      return;
    case "POST /image":
      wishes.answer(parameter("id") ?? "", parameter("result"));
      answer(response, {});
      return;
    case "GET /progress":
      response.writeHead(200, { "content-type": "application/json" });
      for await (const event of progress()) response.write(`${JSON.stringify(event)}\n`);
      response.end();
      return;
    case "POST /stop":
      answer(response, {});
      stop();
      return;
    // Ends with the supervisor: a helper on the machine's side goes with it.
    case "GET /life":
      response.writeHead(200).flushHeaders();
      return;
    case "POST /machine": {
      const [name = "", address = "", link] = [parameter("name"), parameter("address"), parameter("link")];
      await (link === undefined ? supervisor.forgetMachine(name) : supervisor.adoptMachine({ name, address }, link));
      answer(response, {});
      return;
    }
    case "POST /pod-route":
      await supervisor.routePods((parameter("podCIDRs") ?? "").split(","), parameter("address") ?? "");
      answer(response, {});
      return;
  }
  if (request.method !== "POST") response.writeHead(404).end();
  else answer(response, { text: await keeper.apply(url.pathname, parameter, () => change(handlers, url.pathname, parameter)) });
}

async function change({ supervisor, scale, refusals, client }: ControlHandlers, path: string, parameter: Parameters): Promise<LabChange> {
  if (path === "/scale") return { subject: "lab", text: await scale(Number(parameter("nodes"))) };
  if (path === "/session-object" && client !== undefined) return sessionObject(client, parameter);
  if (path === "/gateway") {
    const release = (): Promise<string> => supervisor.gateway.release().then(() => "closed its route to Services");
    if (parameter("to") === "off") return { subject: "lab", text: await release() };
    await supervisor.gateway.acquire();
    return { subject: "lab", text: "opened a route to Services", undo: release };
  }
  if (path === "/refuse") {
    const subject = parameter("name") ?? "";
    if (parameter("to") !== "on") return { subject, text: await refusals.accept(subject) };
    if (supervisor.config.member === undefined) supervisor.process(subject);
    return { subject, text: await refusals.refuse(subject), undo: () => refusals.accept(subject) };
  }
  const changed = await changeLab(supervisor, path, parameter);
  if (changed === undefined) throw new UnknownNameError(`Unknown request ${path}. If Lenj was upgraded, restart the lab.`);
  return changed;
}

function answer(response: ServerResponse, body: unknown): void {
  response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(body));
}
