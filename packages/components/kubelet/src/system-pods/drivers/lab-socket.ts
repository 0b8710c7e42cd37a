import { once } from "node:events";
import { existsSync } from "node:fs";
import { Agent, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { type SystemPodResponse, systemPodSocket } from "../core/protocol.js";
import type { SyncSystemPods } from "../system-pods.js";

/** Undefined unless the node's lab has system pods. */
export function connectSystemPods(): SyncSystemPods | undefined {
  if (!existsSync(systemPodSocket)) return undefined;
  const agent = new Agent({ keepAlive: true });
  return async (body, signal) => {
    const call = request({ socketPath: systemPodSocket, method: "POST", agent, signal }).end(JSON.stringify(body));
    const [response] = (await once(call, "response")) as [IncomingMessage];
    if (response.statusCode !== 200) throw new Error(await text(response));
    return JSON.parse(await text(response)) as SystemPodResponse;
  };
}
