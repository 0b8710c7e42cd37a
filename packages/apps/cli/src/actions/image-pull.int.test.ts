// Images from a registry that wants a login, on this machine: by name, and when a node asks for one.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { eventually } from "@lenj/base/testing";
import { PullRequestQueue, serveRegistry } from "@lenj/images";
import { loginFor, pullImage } from "@lenj/images/pull";
import { ImageStore } from "@lenj/images/store";
import type { LabConfig, LabService } from "@lenj/lab";
import { pullHandlers, startMachineHelper } from "@lenj/lab/backends";
import { labIdentity, labPaths, run, serveLab, writeLab } from "@lenj/lab/drivers";
import { makeCertificates, TestRegistry } from "@lenj/runtime/testing";

const configOf = (state: string): LabConfig => ({
  id: labIdentity(state),
  nodes: 1,
  storeReplicas: 1,
  containerRuntime: "embedded",
  ports: { apiserver: 6443, grpc: 0, stores: [], registry: 9500 },
});

const program = fileURLToPath(new URL("../../dist/main.js", import.meta.url));

describe("an image in a registry", () => {
  const login = { username: "me", password: "se:cret", token: "t0ken" };
  const registry = new TestRegistry();
  const said: string[] = [];
  let folder: string;
  let store: ImageStore;
  const pull = (name: string): Promise<string> =>
    pullImage(name, { store, signal: new AbortController().signal, onProgress: (text) => said.push(text) });

  beforeAll(async () => {
    folder = mkdtempSync(`${tmpdir()}/lenj-pull-`);
    store = new ImageStore(`${folder}/registry`);
    await registry.listen({ login });
    const layers = [[{ header: { name: "a" }, content: "first" }], [{ header: { name: "b" }, content: "second" }]];
    for (const name of ["shop/web:1", "shop/other:1"]) await registry.add({ name, layers });
    mkdirSync(`${folder}/docker`);
    const auth = Buffer.from(`${login.username}:${login.password}`).toString("base64");
    writeFileSync(`${folder}/docker/config.json`, JSON.stringify({ auths: { [registry.host]: { auth } } }));
    process.env["DOCKER_CONFIG"] = `${folder}/docker`;
  });

  afterAll(async () => {
    delete process.env["DOCKER_CONFIG"];
    await registry.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it("is pulled whole, with the login that docker keeps", async () => {
    const name = `${registry.host}/shop/web:1`;
    expect(await pull(name)).toBe(name);
    expect([...store.usedDigests()].every((digest) => store.hasBlob(digest))).toBe(true);
    expect(said[0]).toMatch(/^downloading \d blobs, /);
    await expect(pull(`${registry.host}/shop/nothing:1`)).rejects.toThrow("not found");
    expect(await loginFor("elsewhere.example")).toBeUndefined();
  }, 90_000);

  it("comes when a node asks for it, and the node hears why when it does not", async () => {
    const wishes = new PullRequestQueue();
    const lab = { config: { ...configOf(folder), registryLogins: [registry.host] }, paths: labPaths(folder) };
    writeLab(lab);
    mkdirSync(lab.paths.logs);
    const server = await serveLab(lab.paths, {} as LabService, { ...pullHandlers(wishes), watchPorts: () => new Promise(() => {}) });
    startMachineHelper(lab);
    const port = await freePort();
    const options = { address: "127.0.0.1", port, folder: store.folder, registryLogins: [registry.host], advice: "type this" };
    const close = await serveRegistry({ ...options, fetch: (request) => wishes.want(request) });
    try {
      const isHelperThere = async (): Promise<boolean> => {
        const result = await wishes.want({ name: `${registry.host}/shop/nothing:1` });
        return "failure" in result && result.failure !== "disabled";
      };
      await eventually("the helper", isHelperThere);
      const ask = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}/v2/${path}?ns=${registry.host}`);
      expect((await ask("shop/other/manifests/1")).status).toBe(200);
      const missing = await ask("shop/nothing/manifests/1");
      expect(missing.status).toBe(404);
      expect(await missing.text()).toMatch(/shop\/nothing\/manifests\/1: not found: manifest unknown/);
    } finally {
      await close();
      server.close();
      rmSync(lab.paths.sockets, { recursive: true, force: true });
    }
  }, 90_000);
});

describe("the command", () => {
  it("pulls with the host's proxy and CAs, removes, and refuses a process lab", async () => {
    const folder = mkdtempSync(`${tmpdir()}/lenj-pull-`);
    const registry = new TestRegistry();
    const { ca, tls } = makeCertificates(folder);
    writeFileSync(`${folder}/authorities.pem`, ca);
    await registry.listen({ tls });
    await registry.add({ name: "library/nginx:1.27", layers: [[{ header: { name: "a" }, content: "first" }]] });
    // It alone knows where the registry is.
    const proxy = createServer().on("connect", (_, client: Socket) => {
      const target = connect(Number(registry.host.split(":")[1]), "127.0.0.1", () => {
        client.write("HTTP/1.1 200 Connection established\r\n\r\n");
        target.pipe(client).pipe(target);
      });
      for (const socket of [client, target]) socket.on("error", () => {});
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    const paths = labPaths(folder);
    writeLab({ config: configOf(folder), paths });
    const env = {
      ...process.env,
      HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
      SSL_CERT_FILE: `${folder}/authorities.pem`,
      LENJ_STATE: folder,
      LENJ_CACHE: folder,
    };
    const reader = { type: (command: string) => run(process.execPath, [program, ...command.split(" ").slice(1)], { env }) };
    try {
      expect(await reader.type("lenj image pull nginx:1.27")).toBe("docker.io/library/nginx:1.27\n");
      expect(await reader.type("lenj image list")).toBe("docker.io/library/nginx:1.27\n");
      expect(registry.requests[0]).toBe("GET /v2/library/nginx/manifests/1.27");
      expect(await reader.type("lenj image remove nginx:1.27")).toBe("docker.io/library/nginx:1.27\n");
      expect([await reader.type("lenj image list"), readdirSync(`${folder}/registry/blobs`)]).toEqual(["", []]);
      await expect(reader.type("lenj image remove nginx:1.27")).rejects.toThrow("the lab has no such image");
      writeLab({ config: { ...configOf(folder), backend: "process" }, paths });
      await expect(reader.type("lenj image load web.tar")).rejects.toThrow("The process backend does not support images");
    } finally {
      proxy.closeAllConnections();
      proxy.close();
      await registry.close();
      rmSync(folder, { recursive: true, force: true });
    }
  }, 90_000);
});

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
