// Upgrade requests, and the responses that accept or refuse them.
import { type IncomingMessage, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";

export interface Upgrade {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  /** What came after the request's head. */
  readonly head: Buffer;
}

/**
 * Answers an upgrade request without switching. kubectl reads the response as YAML before it takes it for a text: one with ": " in it
 * would become an empty Status and be shown as nothing, so such a text travels inside a Status.
 */
export function refuseUpgrade(socket: Duplex, code: number, text: string): void {
  const isMistakable = /:(\s|$)/.test(text);
  const body = isMistakable ? JSON.stringify(statusOf(code, text)) : text;
  socket.end(
    [
      `HTTP/1.1 ${code} ${STATUS_CODES[code] ?? "Error"}`,
      `Content-Type: ${isMistakable ? "application/json" : "text/plain; charset=utf-8"}`,
      `Content-Length: ${Buffer.byteLength(body)}`,
      "Connection: close",
      "",
      body,
    ].join("\r\n"),
  );
}

const reasons: Readonly<Record<number, string>> = { 400: "BadRequest", 403: "Forbidden", 404: "NotFound", 500: "InternalError" };

function statusOf(code: number, message: string): object {
  return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason: reasons[code] ?? "", code };
}

export function isWebSocketUpgrade({ request }: Upgrade): boolean {
  return (request.headers.upgrade ?? "").toLowerCase() === "websocket";
}

/** The protocols a client offers, in its order of preference. */
export function offeredProtocols({ request }: Upgrade, header: "sec-websocket-protocol" | "x-stream-protocol-version"): string[] {
  return String(request.headers[header] ?? "")
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}

/** Picks the client's first choice that is known; who names none gets "" when that is known. Undefined: refused, with the reason. */
export function negotiate(
  upgrade: Upgrade,
  header: "sec-websocket-protocol" | "x-stream-protocol-version",
  known: readonly string[],
): string | undefined {
  const offered = offeredProtocols(upgrade, header);
  const chosen = (offered.length === 0 ? [""] : offered).find((name) => known.includes(name));
  if (chosen === undefined)
    refuseUpgrade(
      upgrade.socket,
      403,
      `unable to upgrade: unable to negotiate protocol: client supports [${offered.join(" ")}], server accepts [${known.filter((name) => name !== "").join(" ")}]`,
    );
  return chosen;
}

/** Upgrades to SPDY/3.1. A client that offered no protocol version gets none in the response. */
export function acceptSPDY({ socket }: Upgrade, protocol: string): void {
  const version = protocol === "" ? "" : `X-Stream-Protocol-Version: ${protocol}\r\n`;
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n${version}\r\n`);
}
