// The supervisor's end of the agents' connections, and signals to their processes without /proc.
import { rmSync, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import type { LabPaths } from "../../../topology/config.js";
import type { Signals } from "../../namespaces/drivers/supervised-process.js";
import { type AgentMessage, exchangeMessages, type SupervisorMessage } from "./agent-protocol.js";
import type { RelayNetwork } from "./relay-network.js";

export class Agents implements Signals {
  readonly #senders = new Map<number, (message: SupervisorMessage) => void>();
  readonly #paused = new Set<number>();

  constructor(readonly paths: LabPaths) {}

  accept(socket: Socket, network: RelayNetwork): void {
    let host = "";
    const send = exchangeMessages<AgentMessage, SupervisorMessage>(socket, (message) => {
      if (message.type === "listen") return network.setListener(socket, host, message.endpoint, message.localPort);
      if (message.type === "connect")
        return void network.route(host, message.endpoint).then((route) => send({ type: "route", id: message.id, route }));
      const { pid } = message;
      host = message.host;
      this.#senders.set(pid, send);
      if (this.#paused.has(pid)) this.send(pid, "SIGSTOP");
      socket.once("close", () => {
        network.removeListeners(socket);
        this.#senders.delete(pid);
        this.#paused.delete(pid);
      });
    });
  }

  send(pid: number, signal: NodeJS.Signals): void {
    if (signal === "SIGSTOP") this.#paused.add(pid);
    if (signal === "SIGCONT") this.#paused.delete(pid);
    if (process.platform === "win32") this.#emulate(pid, signal);
    else process.kill(pid, signal);
  }

  observe(pid: number): "runs" | "stopped" {
    return this.#paused.has(pid) ? "stopped" : "runs";
  }

  #emulate(pid: number, signal: NodeJS.Signals): void {
    const send = this.#senders.get(pid);
    // A paused agent reads no messages.
    const marker = `${this.paths.sockets}/paused-${pid}`;
    if (signal === "SIGSTOP") {
      writeFileSync(marker, "");
      send?.({ type: "pause", whileExists: marker });
    } else if (signal === "SIGCONT") rmSync(marker, { force: true });
    else if (signal === "SIGKILL" || send === undefined) process.kill(pid, "SIGKILL");
    else send({ type: "signal", signal });
  }
}
