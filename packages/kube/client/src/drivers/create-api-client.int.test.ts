// Components and an api-server that is away, not trusted, or another than they knew: real sockets on loopback.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogFields, type Logger, SystemClock, silentLogger } from "@lenj/base";
import type { ApiClient } from "../api-client.js";
import { resources } from "../resources.js";
import { createApiClient, createTokenClients } from "./create-api-client.js";
import { parseKubeconfig } from "./kubeconfig.js";

const lines: string[] = [];
const write = (message: string, fields?: LogFields): void =>
  void lines.push(`${message}: ${String(fields?.["error"] ?? fields?.["because"] ?? "")}`);
const logger: Logger = { ...silentLogger, error: write, warn: write, info: write };
/** What takes seconds takes hundredths here. */
class QuickClock extends SystemClock {
  override monotonicMs(): number {
    return super.monotonicMs() * 100;
  }
}
const clock = new QuickClock();
const folder = mkdtempSync(join(tmpdir(), "lenj-client-"));
const open: { close(): unknown }[] = [];
beforeEach(() => void (lines.length = 0));
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Answers every request with a namespace that carries what the caller showed of itself. */
async function serve(server: Server, port = 0): Promise<number> {
  server.on("request", (request, response) => {
    const { authorization = "nobody" } = request.headers;
    const isRefused = authorization === "Bearer stale";
    response.writeHead(isRefused ? 401 : 200, { "content-type": "application/json" });
    const status = { kind: "Status", status: "Failure", code: 401, reason: "Unauthorized", message: "Unauthorized" };
    response.end(JSON.stringify(isRefused ? status : { metadata: { name: authorization } }));
  });
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  open.push({ close: () => (server.closeAllConnections(), server.close()) });
  return (server.address() as AddressInfo).port;
}

async function clientOf(cluster: object, user: object = {}): Promise<ApiClient> {
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "k", user: "u" } }],
    clusters: [{ name: "k", cluster }],
    users: [{ name: "u", user }],
  };
  const client = await createApiClient(await parseKubeconfig(JSON.stringify(config), { folder, origin: "test" }), { logger, clock });
  open.unshift(client);
  return client;
}

const nameOf = async (client: ApiClient): Promise<string | undefined> =>
  (await client.get(resources.namespaces, { name: "default" })).metadata?.name;
const failureOf = (client: ApiClient): Promise<string> => nameOf(client).then(String, (error: Error) => error.message);

it("says once why the server cannot be reached, and once that it is back", async () => {
  const port = await serve(createServer());
  await open.pop()?.close();
  const client = await clientOf({ server: `http://127.0.0.1:${port}` });
  await failureOf(client);
  await failureOf(client);
  await serve(createServer(), port);
  expect(await nameOf(client)).toBe("nobody");
  expect(lines).toEqual([
    `Cannot reach the api-server: dial tcp 127.0.0.1:${port}: connect: connection refused`,
    "The api-server is reachable again: ",
  ]);
});

it("takes REST where gRPC is refused", async () => {
  const port = await serve(createServer());
  const closed = await serve(createServer());
  await open.pop()?.close();
  const extensions = [{ name: "lenj.dev/grpc", extension: { server: `127.0.0.1:${closed}` } }];
  const client = await clientOf({ server: `http://127.0.0.1:${port}`, extensions });
  let name: string | undefined;
  while (name === undefined) name = await nameOf(client).catch(() => undefined);
  expect(name).toBe("nobody");
  expect(lines).toContainEqual(expect.stringMatching(/^Switched to REST for requests to the api-server: .*connection refused$/));
});

it("takes REST where something else answers for gRPC", async () => {
  const port = await serve(createServer());
  const extensions = [{ name: "lenj.dev/grpc", extension: { server: `127.0.0.1:${port}` } }];
  const client = await clientOf({ server: `http://127.0.0.1:${port}`, extensions });
  let name: string | undefined;
  while (name === undefined) name = await nameOf(client).catch(() => undefined);
  expect(name).toBe("nobody");
});

describe("credentials", () => {
  it("are a name and a password", async () => {
    const server = `http://127.0.0.1:${await serve(createServer())}`;
    expect(await nameOf(await clientOf({ server }, { username: "a", password: "b" }))).toBe("Basic YTpi");
  });

  it("come from a program, which runs again when they expired or were refused", async () => {
    const plugin = join(folder, "plugin.mjs");
    writeFileSync(
      plugin,
      `import { appendFileSync, readFileSync } from "node:fs";
      const log = ${JSON.stringify(join(folder, "runs"))};
      appendFileSync(log, "x");
      const run = readFileSync(log, "utf8").length;
      const { apiVersion, kind, spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
      const status = run === 1 ? { token: "stale" }
        : { token: [process.env.WHO, kind, spec.interactive, run].join(), ...(run === 2 && { expirationTimestamp: "2020-01-01T00:00:00Z" }) };
      console.log(JSON.stringify({ apiVersion, kind, status }));`,
    );
    const exec = { apiVersion: "client.authentication.k8s.io/v1", command: process.execPath, args: [plugin], interactiveMode: "Never" };
    const server = `http://127.0.0.1:${await serve(createServer())}`;
    const client = await clientOf({ server }, { exec: { ...exec, env: [{ name: "WHO", value: "me" }] } });
    expect(await failureOf(client)).toBe("Unauthorized");
    expect(lines).toEqual(["The api-server rejects the credentials: Unauthorized"]);
    expect([await nameOf(client), await nameOf(client), await nameOf(client)]).toEqual([
      "Bearer me,ExecCredential,false,2",
      "Bearer me,ExecCredential,false,3",
      "Bearer me,ExecCredential,false,3",
    ]);
    const missing = await clientOf({ server }, { exec: { ...exec, command: "lenj-no-such-plugin", installHint: "Install it." } });
    expect(await failureOf(missing)).toBe("getting credentials: exec: executable lenj-no-such-plugin not found\n\nInstall it.");
  });
});

it("many users share a connection, each with a token of its own, and a refused one is not shown again", async () => {
  const port = await serve(createServer());
  const clients = await createTokenClients({ server: `http://127.0.0.1:${port}`, namespace: "default", token: "somebody's" }, { clock });
  open.unshift(clients);
  const refused: string[] = [];
  const clientOf = (token: string): ApiClient =>
    clients.clientOf({ get: () => Promise.resolve(token), refuse: (one) => void refused.push(one) });
  const [a, b, stale] = [clientOf("a"), clientOf("b"), clientOf("stale")];
  expect(await Promise.all([nameOf(a), nameOf(b), failureOf(stale)])).toEqual(["Bearer a", "Bearer b", "Unauthorized"]);
  expect(refused).toEqual(["stale"]);
});
