// The default drivers of the ports that need sockets.
import type { Relay } from "../proxy/relay.js";
import { ask, relayRequest, relayUpgrade } from "./http/relay.js";
import { resolveHost } from "./outbound/resolve-host.js";

export { serveScriptedExec } from "../proxy/scripted-exec.js";
export { kubeletSummaries } from "./outbound/kubelet-summary.js";

export const socketRelay: Relay = { request: relayRequest, upgrade: relayUpgrade, get: ask, resolveHost };
