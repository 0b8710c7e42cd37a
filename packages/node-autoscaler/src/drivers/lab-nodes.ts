// Real nodes, which the supervisor of a lab makes and ends when it is asked on its socket.
import { request } from "node:http";
import { text } from "node:stream/consumers";
import type { NodeProvider } from "../autoscaler.js";

type Listed = Awaited<ReturnType<NonNullable<NodeProvider["list"]>>>;

export function createLabNodes(socketPath: string, signal: AbortSignal): Required<NodeProvider> {
  const ask = (method: string, query: Record<string, string> = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      request({ socketPath, method, path: `/group-nodes?${new URLSearchParams(query)}`, agent: false, signal }, (response) => {
        text(response)
          .then((body) => {
            if (response.statusCode !== 200) throw new Error(`The lab's supervisor answered ${response.statusCode}: ${body}`);
            resolve(JSON.parse(body));
          })
          .catch(reject);
      })
        .once("error", reject)
        .end();
    });
  return {
    add: async (name, group) => void (await ask("PUT", { name, group: group.name })),
    remove: async (name) => void (await ask("DELETE", { name })),
    list: async () => (await ask("GET")) as Listed,
  };
}
