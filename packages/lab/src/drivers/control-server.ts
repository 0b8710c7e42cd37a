// The supervisor's ear: JSON over HTTP on a unix socket that only the lab's owner can open.
import { chmodSync, mkdirSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { dirname } from "node:path";
import type { LabStatus, ProgressEvent } from "../core/control.js";
import type { ImageWishes } from "../images/wishes.js";
import type { GroupNodes } from "./group-nodes.js";
import { changeLab, type LabChange } from "./lab-changes.js";
import type { LoadBalancerPorts } from "./load-balancer-ports.js";
import type { Refusals } from "./refusals.js";
import { type Supervisor, UnknownNameError } from "./supervisor.js";
import { openTunnel } from "./tunnels.js";

export interface ControlHandlers {
  readonly supervisor: Supervisor;
  readonly status: () => Promise<LabStatus>;
  /** Past and future steps of the start; ends with "ready" or "failed". */
  readonly progress: () => AsyncIterable<ProgressEvent>;
  readonly stop: () => void;
  readonly wishes: ImageWishes;
  readonly ports: Pick<LoadBalancerPorts, "serve">;
  readonly refusals: Pick<Refusals, "refuse" | "accept">;
  /** Says what the lab has then. */
  readonly scale: (nodes: number) => Promise<string>;
  /** Absent: this is a node of another machine's lab. */
  readonly groupNodes?: Pick<GroupNodes, "list" | "add" | "remove">;
}

/** Listens on `socketPath`. Returns the function that stops. */
export async function serveControl(socketPath: string, handlers: ControlHandlers): Promise<() => Promise<void>> {
  mkdirSync(dirname(socketPath), { recursive: true, mode: 0o700 });
  rmSync(socketPath, { force: true });
  const undoing = new Set<NodeJS.Timeout>();
  const tunnels = new Set<Socket>();
  const server = createServer((request, response) => {
    handle(request, response, handlers, undoing).catch((error: unknown) => {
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
      for (const timer of undoing) clearTimeout(timer);
      for (const tunnel of tunnels) tunnel.destroy();
      server.close(() => resolve());
      server.closeAllConnections();
    });
}

async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  { supervisor, status, progress, stop, scale, wishes, ports, refusals, groupNodes }: ControlHandlers,
  undoing: Set<NodeJS.Timeout>,
): Promise<void> {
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
      answer(response, await status());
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
    case "POST /gateway":
      await (parameter("to") === "off" ? supervisor.gateway.release() : supervisor.gateway.acquire());
      answer(response, {});
      return;
  }
  const change =
    request.method !== "POST"
      ? undefined
      : url.pathname === "/scale"
        ? { subject: "lab", text: await scale(Number(parameter("nodes"))) }
        : url.pathname === "/refuse"
          ? await refuse(refusals, parameter("name") ?? "", parameter("to") === "on")
          : await changeLab(supervisor, url.pathname, parameter);
  if (change === undefined) {
    response.writeHead(404).end();
    return;
  }
  const forMs = Number(parameter("forMs") ?? 0);
  const text = forMs > 0 && "undo" in change && change.undo !== undefined ? `${change.text} (for ${forMs / 1_000} s)` : change.text;
  supervisor.events.add(change.subject, text);
  if (forMs > 0) undoLater(supervisor, change, forMs, undoing);
  answer(response, { text: `${change.subject} ${text}` });
}

async function refuse(refusals: ControlHandlers["refusals"], subject: string, isOn: boolean): Promise<LabChange> {
  if (!isOn) return { subject, text: await refusals.accept(subject) };
  return { subject, text: await refusals.refuse(subject), undo: () => refusals.accept(subject) };
}

/** Takes a fault back after its time. Whatever the user did meanwhile stands: what cannot be undone is told in the record. */
function undoLater({ events }: Supervisor, { subject, undo }: LabChange, forMs: number, undoing: Set<NodeJS.Timeout>): void {
  if (undo === undefined) return;
  const timer = setTimeout(() => {
    undoing.delete(timer);
    undo().then(
      (text) => events.add(subject, text),
      (error: unknown) => events.add(subject, `stays as it is: ${error instanceof Error ? error.message : String(error)}`),
    );
  }, forMs);
  undoing.add(timer);
}

function answer(response: ServerResponse, body: unknown): void {
  response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(body));
}
