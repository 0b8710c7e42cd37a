import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import { closerOf, closingOnTimeout, defined, listen, serverTimeouts } from "@lenj/base";
import type { TLSMaterial } from "@lenj/component-base";
import { Gate, sendText } from "@lenj/kubelet";
import { refuseUpgrade } from "@lenj/streaming";
import type { FakeNode } from "../fake-node.js";
import { documents } from "./documents.js";

interface TextResponse {
  readonly code: number;
  readonly text: string;
}

const notFound: TextResponse = { code: 404, text: "404 page not found\n" };

const absent: ReadonlyMap<string, string> = new Map([
  ["containerLogs", "its containers write no logs"],
  ["exec", "there is no process to run a command beside"],
  ["attach", "there is no process to attach to"],
  ["portForward", "nothing listens on its ports"],
]);

/** Rejects with the listen error. */
export async function serveFakeNodes(
  { address, port }: { readonly address: string; readonly port: number },
  { cert, key, ca }: TLSMaterial,
  nodeAt: (address: string | undefined) => FakeNode | undefined,
): Promise<{ readonly port: number; close(): Promise<void> }> {
  const gates = new WeakMap<FakeNode, Gate>();

  /** S1. Resolves with the node that the caller may use, or with the refusal. */
  async function admit(request: IncomingMessage): Promise<{ readonly node: FakeNode } | TextResponse> {
    // Behind a relay, only the Host header has the address.
    const node = nodeAt(request.socket.localAddress) ?? nodeAt(request.headers.host?.replace(/:\d+$/, ""));
    if (node === undefined) return notFound;
    const gate =
      gates.get(node) ?? new Gate({ nodeName: node.name, allowAnonymous: false, reviewTokens: true, alwaysAllow: false }, node.ports);
    gates.set(node, gate);
    return (await gate.refusal(request, pathOf(request))) ?? { node };
  }

  async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = pathOf(request);
    const admitted = await admit(request);
    if (!("node" in admitted)) return sendText(response, admitted.code, admitted.text);
    if (path === "/healthz") return sendText(response, 200, "ok");
    const document = documents.get(path);
    if (document === undefined) {
      const { code, text } = explain(path);
      return sendText(response, code, text);
    }
    if (request.method !== "GET" && request.method !== "HEAD") return sendText(response, 405, "405: Method Not Allowed");
    return document(admitted.node, response);
  }

  const server = createServer({
    ...serverTimeouts,
    ...defined({ cert, key, ca }),
    requestCert: true,
    // Callers with a bearer token have no certificate.
    rejectUnauthorized: false,
    ALPNProtocols: ["http/1.1"],
  });
  closingOnTimeout(server).on("request", (request, response) => {
    respond(request, response).catch((error: Error) => sendText(response, 500, `${error.message}\n`));
  });
  server.on("upgrade", (request, socket) => {
    socket.on("error", () => socket.destroy());
    admit(request)
      .then((admitted) => {
        const { code, text } = "node" in admitted ? explain(pathOf(request)) : admitted;
        refuseUpgrade(socket, code, text.trimEnd());
      })
      .catch(() => socket.destroy());
  });
  const close = closerOf(server);
  return { port: await listen(server, port, address), close };
}

/** Without the query and a trailing slash. */
function pathOf({ url = "/" }: IncomingMessage): string {
  return url.replace(/\?.*/, "").replace(/(.)\/$/, "$1");
}

function explain(path: string): TextResponse {
  const [, kind = "", namespace = "", pod = ""] = path.split("/");
  const reason = absent.get(kind);
  if (reason === undefined) return notFound;
  return { code: 400, text: `pod ${namespace}/${pod} runs on a fake node: ${reason}\n` };
}
