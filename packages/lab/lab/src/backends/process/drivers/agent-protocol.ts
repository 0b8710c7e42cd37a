// How the agent in each process (bin/process-agent.ts) talks to the supervisor: lines of JSON on a socket that only the lab's owner can use.
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { programFile } from "@lenj/base/programs";
import type { LabPaths } from "../../../topology/config.js";
import { labHost } from "../../../topology/spec.js";
import type { Endpoint, Route } from "./redirect-sockets.js";

export type AgentMessage =
  | { readonly type: "hello"; readonly host: string; readonly pid: number }
  | { readonly type: "listen"; readonly endpoint: Endpoint; readonly localPort: number | undefined }
  | { readonly type: "connect"; readonly id: number; readonly endpoint: Endpoint };

export type SupervisorMessage =
  | { readonly type: "route"; readonly id: number; readonly route: Route }
  // Windows has no signals.
  | { readonly type: "signal"; readonly signal: NodeJS.Signals }
  | { readonly type: "pause"; readonly whileExists: string };

export const agentSocketOf = ({ sockets }: LabPaths): string => `${sockets}/agent.sock`;

/** The environment variables that put a Node.js process on the lab's network. */
export const agentEnvironment = (paths: LabPaths, host = labHost): Record<string, string> => ({
  NODE_OPTIONS: `--import=${pathToFileURL(programFile("lab/dist/bin/process-agent.js")).href}`,
  LENJ_AGENT_SOCKET: agentSocketOf(paths),
  LENJ_AGENT_HOST: host,
});

/** Returns the function that sends. After an error, the socket is closed. */
export function exchangeMessages<In, Out>(socket: Socket, onMessage: (message: In) => void): (message: Out) => void {
  socket.on("error", () => socket.destroy());
  createInterface({ input: socket })
    .on("error", () => socket.destroy())
    .on("line", (line) => onMessage(JSON.parse(line) as In));
  return (message) => void socket.write(`${JSON.stringify(message)}\n`);
}
