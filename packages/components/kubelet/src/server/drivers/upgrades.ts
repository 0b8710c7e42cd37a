// Upgraded requests: exec, attach and port-forward, passed on to the runtime's streaming server.
//
// U1. Before the upgrade, a failure is a plain HTTP response. After it, failures are sent in the streaming protocol.
// U2. A client and a runtime that share a protocol talk to each other: the kubelet carries their bytes as they are.
// U3. Two newer forms that not every runtime has are translated to SPDY: v5 of commands, and SPDY inside a WebSocket.
// Source: pkg/kubelet/server (getExec, getAttach, getPortForward), KEP-4006.
import type { Logger } from "@lenj/base";
import {
  acceptCommand,
  acceptWebSocket,
  carryCommand,
  commandProtocol,
  connectSPDY,
  isWebSocketUpgrade,
  offeredProtocols,
  portForwardProtocol,
  refuseUpgrade,
  relaySession,
  relayUpgrade,
  requestUpgrade,
  type SwitchedConnection,
  tunnelProtocol,
  type Upgrade,
  type WantedStreams,
} from "@lenj/streaming";
import { createWebSocketStream } from "ws";
import { describeCRIError } from "../../cri/core/errors.js";

export class Upgrades {
  constructor(private readonly logger: Logger) {}

  /** `makeURL` requests a single-use URL from the runtime; its error is passed to the client. */
  async serveCommand(upgrade: Upgrade, wanted: WantedStreams, makeURL: () => Promise<string>): Promise<void> {
    if (!isWebSocketUpgrade(upgrade) || !offeredProtocols(upgrade, "sec-websocket-protocol").includes("v5.channel.k8s.io"))
      return this.#passOn(upgrade, makeURL);
    const runtime = await this.#connect(upgrade, commandProtocol, makeURL);
    if (runtime === undefined) return;
    try {
      const client = await acceptCommand(upgrade, wanted);
      if (client !== undefined) await carryCommand(client, runtime, wanted);
    } finally {
      runtime.socket.destroy();
    }
  }

  async servePortForward(upgrade: Upgrade, makeURL: () => Promise<string>): Promise<void> {
    if (!isWebSocketUpgrade(upgrade) || !offeredProtocols(upgrade, "sec-websocket-protocol").includes(tunnelProtocol))
      return this.#passOn(upgrade, makeURL);
    const runtime = await this.#connect(upgrade, portForwardProtocol, makeURL);
    if (runtime === undefined) return;
    const { socket, head } = runtime;
    if (head.length > 0) socket.unshift(head);
    const joined = await acceptWebSocket(upgrade, tunnelProtocol, (client) => relaySession(createWebSocketStream(client), socket));
    if (joined === undefined) socket.destroy();
  }

  async #passOn(upgrade: Upgrade, makeURL: () => Promise<string>): Promise<void> {
    const { method, headers } = upgrade.request;
    const kept = Object.entries(headers).filter(
      ([name]) => name === "upgrade" || name === "x-stream-protocol-version" || name === "origin" || name.startsWith("sec-websocket-"),
    ) as [string, string][];
    try {
      const asked = requestUpgrade(await makeURL(), method ?? "GET", { ...Object.fromEntries(kept), connection: "Upgrade" });
      await relayUpgrade(upgrade, asked);
    } catch (error) {
      this.#refuse(upgrade, error);
    }
  }

  async #connect(upgrade: Upgrade, protocol: string, makeURL: () => Promise<string>): Promise<SwitchedConnection | undefined> {
    try {
      return await connectSPDY(await makeURL(), protocol);
    } catch (error) {
      this.#refuse(upgrade, error);
      return undefined;
    }
  }

  #refuse(upgrade: Upgrade, error: unknown): void {
    const text = describeCRIError(error);
    this.logger.debug("The runtime refused a stream", { error: text });
    refuseUpgrade(upgrade.socket, 500, text);
  }
}

/** The ports that a request names in advance: only the channel protocols of WebSocket do. */
export function forwardedPorts(
  upgrade: Upgrade,
  query: URLSearchParams,
): { readonly ports: readonly number[] } | { readonly problem: string } {
  if (!isWebSocketUpgrade(upgrade) || offeredProtocols(upgrade, "sec-websocket-protocol").includes(tunnelProtocol)) return { ports: [] };
  const texts = query.getAll("port").flatMap((text) => text.split(","));
  if (texts.length === 0) return { problem: 'query parameter "port" is required' };
  const wrong = texts.find((text) => !/^\d+$/.test(text) || Number(text) < 1 || Number(text) > 65_535);
  return wrong === undefined ? { ports: texts.map(Number) } : { problem: `unable to parse ${JSON.stringify(wrong)} as a port` };
}
