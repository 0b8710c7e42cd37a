// Single requests of the benchmark itself.
import { type Agent, request } from "node:https";
import type { Credentials } from "./credentials.js";

export interface Answer {
  readonly code: number;
  readonly sizeBytes: number;
}

interface Server {
  readonly port: number;
  readonly options: { readonly credentials: Credentials };
}

/** A GET, or a POST of `body`, on a connection of its own unless `agent` has one. What comes back is counted, not kept. */
export function ask(
  { port, options }: Server,
  path: string,
  more: { readonly accept?: string; readonly body?: string; readonly agent?: Agent } = {},
): Promise<Answer> {
  const { authority, token } = options.credentials;
  const { accept = "application/json", body, agent = false } = more;
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        host: "127.0.0.1",
        port,
        path,
        ca: authority,
        agent,
        method: body === undefined ? "GET" : "POST",
        headers: { accept, authorization: `Bearer ${token}`, ...(body !== undefined && { "content-type": "application/json" }) },
      },
      (response) => {
        let sizeBytes = 0;
        response.on("data", (chunk: Buffer) => (sizeBytes += chunk.length));
        response.on("end", () => resolve({ code: response.statusCode ?? 0, sizeBytes }));
        response.on("error", reject);
      },
    );
    sent.on("error", reject);
    sent.end(body);
  });
}
