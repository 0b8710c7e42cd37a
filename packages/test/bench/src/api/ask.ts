// Single requests of the benchmark itself.
import { request } from "node:https";
import type { Credentials } from "./credentials.js";

export interface Answer {
  readonly code: number;
}

interface Server {
  readonly port: number;
  readonly options: { readonly credentials: Credentials };
}

/** A GET, or a POST of `body`, on a connection of its own. The response's body is discarded. */
export function ask({ port, options }: Server, path: string, body?: string): Promise<Answer> {
  const { authority, token } = options.credentials;
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        host: "127.0.0.1",
        port,
        path,
        ca: authority,
        agent: false,
        method: body === undefined ? "GET" : "POST",
        headers: {
          accept: "application/json",
          authorization: `Bearer ${token}`,
          ...(body !== undefined && { "content-type": "application/json" }),
        },
      },
      (response) => {
        response.resume();
        response.on("end", () => resolve({ code: response.statusCode ?? 0 }));
        response.on("error", reject);
      },
    );
    sent.on("error", reject);
    sent.end(body);
  });
}
