// A minimal Kubernetes client. It retries nothing, so that operator.ts shows all error handling.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { parse } from "yaml";

export interface KubeObject {
  metadata: { name: string; resourceVersion?: string; deletionTimestamp?: string; finalizers?: string[] };
}

export class APIError extends Error {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

const { clusters, users } = parse(readFileSync(process.env["KUBECONFIG"] ?? "", "utf8"));
const server: string = clusters[0].cluster.server;
const ca = Buffer.from(clusters[0].cluster["certificate-authority-data"], "base64");
const headers = { authorization: `Bearer ${users[0].user.token}`, "content-type": "application/json" };

const send = (method: string, path: string, body?: object): Promise<IncomingMessage> =>
  new Promise((resolve, reject) =>
    request(server + path, { method, ca, headers }, resolve)
      .on("error", reject)
      .end(JSON.stringify(body)),
  );

export async function call<T>(method: string, path: string, body?: object): Promise<T> {
  const response = await send(method, path, body);
  const result = await json(response);
  if (Number(response.statusCode) >= 300) throw new APIError(Number(response.statusCode), (result as Error).message);
  return result as T;
}

export function ignoreNotFound(error: APIError): undefined {
  if (error.code !== 404) throw error;
}

export class Informer<T extends KubeObject> {
  cache = new Map<string, T>();

  constructor(
    readonly path: string,
    readonly onChange: (name: string) => void = () => {},
  ) {}

  /** Lists, and watches until the watch ends. A list at resourceVersion "0" may be out of date. */
  async sync(resourceVersion = ""): Promise<void> {
    const list = await call<KubeObject & { items: T[] }>("GET", `${this.path}?resourceVersion=${resourceVersion}`);
    const events = await send("GET", `${this.path}?watch=true&resourceVersion=${list.metadata.resourceVersion}`);
    const previous = this.cache;
    this.cache = new Map(list.items.map((item) => [item.metadata.name, item]));
    for (const name of new Set([...previous.keys(), ...this.cache.keys()])) this.onChange(name);
    for await (const line of createInterface(events)) {
      const { type, object } = JSON.parse(line) as { type: string; object: T };
      if (type === "ERROR") return;
      if (type === "DELETED") this.cache.delete(object.metadata.name);
      else this.cache.set(object.metadata.name, object);
      this.onChange(object.metadata.name);
    }
  }
}
