// The least that an API server does for a create: it puts the request's body into the store, sees it in a watch, and returns it.
// It takes an API server's flags, and neither authenticates, decodes, validates nor encodes.
import { readFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import { createEtcdClient } from "@lenj/etcd-client";

const flag = (name: string): string => process.argv.find((arg) => arg.startsWith(`--${name}=`))?.slice(name.length + 3) ?? "";
const store = createEtcdClient({ endpoints: [flag("etcd-servers")] });
const [cert, key] = [readFileSync(flag("tls-cert-file")), readFileSync(flag("tls-private-key-file"))];
let created = 0;

createSecureServer({ cert, key, allowHTTP1: true }, (request, response) => {
  const chunks: Buffer[] = [];
  request.on("data", (chunk: Buffer) => chunks.push(chunk));
  request.on("end", () => {
    const put = { key: Buffer.from(`/registry/${created++}`), value: Buffer.concat(chunks) };
    const headers = { "content-type": request.headers["content-type"] ?? "application/json" };
    const stored = store.txn({ compare: [{ key: put.key }], success: [{ request: { $case: "requestPut", value: put } }] });
    void stored.then(() => response.writeHead(request.method === "POST" ? 201 : 200, headers).end(put.value));
  });
}).listen(Number(flag("secure-port")), "127.0.0.1");

for await (const _ of store.watch({ key: Buffer.from("/registry/"), rangeEnd: Buffer.from("/registry0") }));
