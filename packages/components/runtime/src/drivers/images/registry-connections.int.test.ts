// A proxy and an authority of the host's own, as in a company's network: the registry's name is known to the proxy alone.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request, type Server } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { describeNeeding, freePort, temporaryDirectory } from "@lenj/base/testing";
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

  it.each([
    ["http", "SSL_CERT_FILE"],
    ["https", "SSL_CERT_FILE"],
    ["https", "NODE_EXTRA_CA_CERTS"],
  ])(
    "are reached over %s, with a CA in %s",
    async (scheme, variable) => {
      const registry = new TestRegistry();
      const { ca, tls } = makeCertificates(directory);
      writeFileSync(`${directory}/authorities.pem`, ca);
      await registry.listen(scheme === "https" ? { tls } : {});
      const uri = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
      const connections = new RegistryConnections(undefined, {
        HTTP_PROXY: uri,
        https_proxy: uri,
        [variable]: `${directory}/authorities.pem`,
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

describeNeeding(["openssl", "microsocks"], "registries behind a SOCKS proxy", () => {
  const directory = temporaryDirectory("socks");

  it.each(["http", "https"])(
    "are reached over %s, with the right password",
    async (scheme) => {
      const [registry, port] = [new TestRegistry(), await freePort()];
      await registry.listen(scheme === "https" ? { tls: makeCertificates(directory).tls } : {});
      const proxy = spawn("microsocks", ["-i", "127.0.0.1", "-p", String(port), "-u", "me", "-P", "100%"], { stdio: "ignore" });
      const request = async (password: string): Promise<unknown> => {
        const uri = `socks5h://me:${password}@127.0.0.1:${port}`;
        const connections = new RegistryConnections(undefined, { HTTP_PROXY: uri, HTTPS_PROXY: uri }, { isInsecure: true });
        // This address leads to loopback, but is not exempt from the proxy.
        const url = `${registry.url.replace("127.0.0.1", "0.0.0.0")}/v2/a/manifests/b`;
        const result = await fetch(url, { dispatcher: connections.dispatcher }).then(
          ({ status }) => status,
          ({ cause }) => cause.message,
        );
        await connections.close();
        return result;
      };
      try {
        while (String(await request("wrong")).includes("ECONNREFUSED"));
        expect([await request("wrong"), await request("100%25")]).toEqual([expect.stringMatching(/authentication failed/i), 404]);
      } finally {
        proxy.kill();
        await Promise.all([once(proxy, "exit"), registry.close()]);
      }
    },
    30_000,
  );
});
