// A proxy and an authority of the host's own, as in a company's network: the registry's name is known to the proxy alone.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request, type Server } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { describeNeeding } from "@lenj/base/testing";
import { fetch } from "undici";
import { makeCertificates } from "../../testing/test-certificates.js";
import { TestRegistry } from "../../testing/test-registry.js";
import { RegistryConnections } from "./registry-connections.js";

describeNeeding(["openssl"], "registries behind a proxy", () => {
  let directory: string;
  let proxy: Server;
  let seen: string[];
  const sockets = new Set<Socket>();

  beforeEach(async () => {
    directory = mkdtempSync(`${tmpdir()}/lenj-proxy-`);
    seen = [];
    proxy = createServer((incoming, response) => {
      seen.push(`${incoming.method} ${incoming.url?.replace(/:\d+/, "")}`);
      const { port, pathname } = new URL(incoming.url ?? "");
      incoming.pipe(
        request({ host: "127.0.0.1", port, path: pathname }, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502))),
      );
    });
    proxy.on("connect", (incoming, client: Socket) => {
      seen.push(`CONNECT ${incoming.url?.replace(/:\d+/, "")}`);
      const target = connect(Number(incoming.url?.split(":")[1]), "127.0.0.1", () => {
        client.write("HTTP/1.1 200 Connection established\r\n\r\n");
        target.pipe(client).pipe(target);
      });
      for (const socket of [client, target]) sockets.add(socket.on("error", () => {}));
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  });
  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    proxy.closeAllConnections();
    await new Promise((resolve) => proxy.close(resolve));
    rmSync(directory, { recursive: true, force: true });
  });

  it.each(["http", "https"])(
    "are reached over %s",
    async (scheme) => {
      const registry = new TestRegistry();
      const { ca, tls } = makeCertificates(directory);
      writeFileSync(`${directory}/authorities.pem`, ca);
      await registry.listen(scheme === "https" ? { tls } : {});
      const uri = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
      const connections = new RegistryConnections(undefined, {
        HTTP_PROXY: uri,
        https_proxy: uri,
        SSL_CERT_FILE: `${directory}/authorities.pem`,
      });
      try {
        const url = registry.url.replace("127.0.0.1", "registry.test");
        expect((await fetch(`${url}/v2/a/manifests/b`, { dispatcher: connections.dispatcher })).status).toBe(404);
        // What is on the host itself is not the proxy's to reach.
        expect((await fetch(`${registry.url}/v2/a/manifests/c`, { dispatcher: connections.dispatcher })).status).toBe(404);
        expect(registry.requests).toEqual(["GET /v2/a/manifests/b", "GET /v2/a/manifests/c"]);
        expect(seen).toEqual([scheme === "https" ? "CONNECT registry.test" : "GET http://registry.test/v2/a/manifests/b"]);
      } finally {
        await connections.close();
        await registry.close();
      }
    },
    30_000,
  );
});
