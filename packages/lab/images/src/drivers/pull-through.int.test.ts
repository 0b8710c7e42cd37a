// A node's registry client pulls through the lab's registry from a real registry, with a proxy in between that injects faults.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHTTPServer, get } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type Descriptor, parseImageReference } from "@lenj/runtime/core";
import { RegistryClient, type RegistrySettings, resolveRemoteImage } from "@lenj/runtime/registry";
import { FaultyProxy, makeCertificates, type PushedImage, RealRegistry, registryLogin } from "@lenj/runtime/testing";
import { ImageStore } from "./image-store.js";
import { hostLoginOf, loginsOf } from "./logins.js";
import { findPreloaded } from "./manifest-lookup.js";
import { loginFor, type NodePullOptions, pullForNode, pullImage } from "./pull.js";
import type { PodCredentials, PullRequest } from "./pull-requests.js";
import { serveRegistry } from "./registry.js";

jest.setTimeout(120_000);

const environment = { ...process.env };
const signal = new AbortController().signal;
/** Longer than a pull waits, so that it fails at once. */
const outage = { status: 503, headers: { "retry-after": "3600" } };

let open: RealRegistry;
let guarded: RealRegistry;
let directory: string;
let store: ImageStore;
let proxy: FaultyProxy;
let mirror: string;
let registryLogins: string[];
let cleanUps: (() => unknown)[];

const front = async (registry: RealRegistry, tls?: Parameters<typeof FaultyProxy.start>[1]): Promise<FaultyProxy> => {
  const started = await FaultyProxy.start(registry.host, tls);
  cleanUps.push(() => started.close());
  return started;
};
const push = (name: string, bytes = 100, registry = open): Promise<PushedImage> =>
  registry.push(name, [[{ header: { name: "data" }, content: randomBytes(bytes) }]]);
const requestsFor = ({ layers }: PushedImage) => proxy.requests.filter(({ url }) => url.endsWith(layers[0]?.digest ?? "none"));
const pullByCommand = (name: string): Promise<string> => pullImage(name, { store, signal, onProgress: () => {} });

/** Reads the whole image as a node does, and returns its digest. Like a lab's node, it cannot reach the image's registry. */
async function pullOnNode(name: string, login?: PodCredentials): Promise<string> {
  const reference = parseImageReference(name);
  const hosts = [
    { base: mirror, isMirror: true, forwardsCredentials: true },
    { base: "http://127.0.0.1:1", isMirror: false },
  ];
  const client = new RegistryClient(reference, hosts, login && { ...login, identityToken: "", registryToken: "" });
  try {
    const top = await client.manifest(reference.digest ?? reference.tag ?? "", signal);
    const read = async ({ digest }: Descriptor): Promise<string> => (await client.manifest(digest, signal)).body.toString();
    const { config, layers } = await resolveRemoteImage(top.body.toString(), process.arch, read);
    for (const blob of [config, ...layers]) await buffer(client.stream(blob, signal));
    return top.digest;
  } finally {
    await client.close();
  }
}

beforeAll(async () => {
  [open, guarded] = await Promise.all([RealRegistry.start(), RealRegistry.start({ needsLogin: true })]);
});
afterAll(() => Promise.all([open.close(), guarded.close()]));

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/lenj-pull-through-`);
  store = new ImageStore(`${directory}/registry`);
  process.env["DOCKER_CONFIG"] = directory;
  cleanUps = [];
  proxy = await front(open);
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  registryLogins = [];
  const options = { store, signal, onProgress: () => {}, registryLogins };
  cleanUps.push(
    await serveRegistry({
      address: "127.0.0.1",
      port,
      folder: store.folder,
      registryLogins,
      fetch: (request) => pullForNode(request, options),
    }),
  );
  mirror = `http://127.0.0.1:${port}`;
});
afterEach(async () => {
  for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
  for (const cleanUp of cleanUps) await cleanUp();
  rmSync(directory, { recursive: true, force: true });
});

describe("a digest", () => {
  it("is pulled again after a failure, and then needs no registry", async () => {
    const image = await push("digest:1");
    const name = `${proxy.host}/digest@${image.digest}`;
    proxy.fault = ({ url }) => (url.includes("/blobs/") ? outage : undefined);
    await expect(pullOnNode(name)).rejects.toThrow("503 Service Unavailable");
    proxy.fault = () => undefined;
    expect(await pullOnNode(name)).toBe(image.digest);
    proxy.requests.length = 0;
    expect([await pullOnNode(name), proxy.requests]).toEqual([image.digest, []]);
  });

  it("reaches a second node that asks during the download, which is done once", async () => {
    const image = await push("shared:1");
    const name = `${proxy.host}/shared@${image.digest}`;
    let second: Promise<string> | undefined;
    proxy.fault = async ({ url }) => {
      if (!url.endsWith(image.layers[0]?.digest ?? "")) return undefined;
      second ??= pullOnNode(name);
      while (proxy.requests.filter((request) => request.url.includes("/manifests/")).length < 2) await new Promise(setImmediate);
      return undefined;
    };
    expect([await pullOnNode(name), await second]).toEqual([image.digest, image.digest]);
    expect(requestsFor(image)).toHaveLength(1);
  });
});

describe("a tag", () => {
  it("is checked with HEAD, follows a new push, and is kept only while the registry is unreachable", async () => {
    const name = `${proxy.host}/moving:dev`;
    const first = await push("moving:dev");
    await pullOnNode(name);
    proxy.requests.length = 0;
    expect(await pullOnNode(name)).toBe(first.digest);
    expect(proxy.requests.map(({ method }) => method)).toEqual(["HEAD"]);

    const second = await push("moving:dev");
    proxy.fault = ({ url }) => (url.includes("/blobs/") ? outage : undefined);
    await expect(pullOnNode(name)).rejects.toThrow("503");
    proxy.fault = () => undefined;
    expect(await pullOnNode(name)).toBe(second.digest);

    proxy.fault = () => ({ status: 404 });
    await expect(pullOnNode(name)).rejects.toMatchObject({ code: "NOT_FOUND" });
    proxy.fault = () => outage;
    expect(await pullOnNode(name)).toBe(second.digest);
    await proxy.close();
    expect(await pullOnNode(name)).toBe(second.digest);
    expect(findPreloaded(store, name)).toBeUndefined();
  });

  it.each([
    ["was loaded", { origin: "load" as const }],
    ["was stored without an origin by an earlier version", {}],
  ])("that %s is not looked up, and is on every node", async (_, origin) => {
    const { mediaType, digest, size } = await push("loaded:1");
    const name = await pullByCommand(`${proxy.host}/loaded:1`);
    expect(findPreloaded(store, name)).toEqual({});
    await store.setName(name, { mediaType, digest, size, ...origin });
    await push("loaded:1");
    proxy.requests.length = 0;
    expect([await pullOnNode(name), proxy.requests]).toEqual([digest, []]);
    expect([name, `${proxy.host}/loaded@${digest}`].map((image) => findPreloaded(store, image))).toEqual([{ digest }, { digest }]);
  });

  it("of an index brings only the baseline variant of this platform", async () => {
    const architecture = process.arch === "x64" ? "amd64" : process.arch;
    const [newer, baseline] = [await push("variants:new"), await push("variants:base")];
    const index = await open.pushIndex("variants:1", [
      { ...newer, platform: { os: "linux", architecture, variant: process.arch === "x64" ? "v4" : "v9" } },
      { ...baseline, platform: { os: "linux", architecture } },
    ]);
    expect(await pullOnNode(`${proxy.host}/variants:1`)).toBe(index.digest);
    expect([newer, baseline].map((image) => requestsFor(image).length)).toEqual([0, 1]);
  });
});

describe("credentials", () => {
  const wrong = { ...registryLogin, password: "wrong" };
  const denied = /^pull access denied.*authentication required\. .*imagePullSecrets/;
  const logIn = (host: string, login = registryLogin): void =>
    writeFileSync(`${directory}/config.json`, JSON.stringify({ auths: { [host]: login } }));

  it("of a pod reach the registry, and the cached image is not given to pods without them", async () => {
    const { digest } = await push("private:1", 100, guarded);
    proxy = await front(guarded);
    const names = [`${proxy.host}/private:1`, `${proxy.host}/private@${digest}`];
    for (const name of names) {
      for (const login of [undefined, wrong]) await expect(pullOnNode(name, login)).rejects.toThrow(denied);
      expect(await pullOnNode(name, registryLogin)).toBe(digest);
      for (const login of [undefined, wrong]) await expect(pullOnNode(name, login)).rejects.toThrow(denied);
    }
    proxy.fault = () => outage;
    for (const name of names) {
      expect(await pullOnNode(name, registryLogin)).toBe(digest);
      await expect(pullOnNode(name, wrong)).rejects.toThrow(/503.*pulled with other credentials/);
    }
    expect(readFileSync(`${store.folder}/names.json`, "utf8")).not.toContain(registryLogin.password);
  });

  it("of the host serve pods only for a named registry, and do not make up for a wrong Secret", async () => {
    const { digest } = await push("private:2", 100, guarded);
    proxy = await front(guarded);
    const names = [`${proxy.host}/private:2`, `${proxy.host}/private@${digest}`] as const;
    logIn(proxy.host);
    registryLogins.push("other.test");
    await expect(pullOnNode(names[0])).rejects.toThrow(`\`lenj up --registry-login ${proxy.host}\``);
    expect(proxy.requests.filter(({ headers }) => headers.authorization !== undefined)).toEqual([]);
    registryLogins.push(proxy.host);
    expect(await pullOnNode(names[0])).toBe(digest);
    for (const name of names) await expect(pullOnNode(name, wrong)).rejects.toThrow(denied);
    proxy.fault = () => outage;
    expect(await pullOnNode(names[0])).toBe(digest);

    registryLogins.pop();
    for (const name of names) await expect(pullOnNode(name)).rejects.toThrow("pulled with other credentials");
    proxy.fault = () => undefined;
    for (const name of names) await expect(pullOnNode(name)).rejects.toThrow(denied);
    // An image that the user pulled needs none.
    await pullByCommand(names[0]);
    expect(await pullOnNode(names[0])).toBe(digest);
  });

  it("are needed for an earlier version of a private tag, also during an outage", async () => {
    proxy = await front(guarded);
    const digests: string[] = [];
    for (const _ of [1, 2]) {
      await push("earlier:1", 100, guarded);
      digests.push(await pullOnNode(`${proxy.host}/earlier:1`, registryLogin));
    }
    proxy.fault = () => outage;
    await expect(pullOnNode(`${proxy.host}/earlier@${digests[0]}`)).rejects.toThrow("503");
    expect(await pullOnNode(`${proxy.host}/earlier@${digests[0]}`, registryLogin)).toBe(digests[0]);
  });

  it.each(["docker.io", "index.docker.io", "registry-1.docker.io"])("of Docker Hub can be named as %s", async (alias) => {
    expect(loginsOf({ name: "docker.io/team/app:1" }, [alias])).toEqual([hostLoginOf("docker.io")]);
    logIn("https://index.docker.io/v1/");
    expect(await loginFor(alias)).toMatchObject(registryLogin);
  });

  it("of the host are left out when the registry refuses them", async () => {
    const { digest } = await push("public:1");
    const challenge = { status: 401, headers: { "www-authenticate": `Bearer realm="http://${proxy.host}/token"` } };
    proxy.fault = ({ url, headers: { authorization } }) => {
      if (url.startsWith("/token")) return authorization === undefined ? { status: 200, body: '{"token":"t"}' } : { status: 403 };
      return authorization === "Bearer t" ? undefined : challenge;
    };
    logIn(proxy.host, wrong);
    registryLogins.push(proxy.host, guarded.host);
    expect(await pullOnNode(`${proxy.host}/public:1`)).toBe(digest);
    expect(await pullByCommand(`${proxy.host}/public:1`)).toBe(`${proxy.host}/public:1`);
    logIn(guarded.host, wrong);
    await expect(pullOnNode(`${guarded.host}/private:9`)).rejects.toThrow(/the host's login for .* was refused.*`docker login /);
  });

  it.each<[string, (file: string) => void, string]>([
    ["is empty", (file) => writeFileSync(file, ""), "authentication required"],
    ["is not JSON", (file) => writeFileSync(file, "{"), "config.json: it is not valid JSON"],
    ["cannot be read", (file) => mkdirSync(file), "config.json: EISDIR"],
    ["names a missing helper", (file) => writeFileSync(file, '{"credsStore":"absent"}'), "cannot run docker-credential-absent: ENOENT"],
  ])("are not needed for a public image if config.json %s", async (_, write, problem) => {
    await push("public:2");
    write(`${directory}/config.json`);
    expect(await pullByCommand(`${proxy.host}/public:2`)).toBe(`${proxy.host}/public:2`);
    await expect(pullByCommand(`${guarded.host}/private:9`)).rejects.toThrow(problem);
  });

  it("come from a helper that this process does not block on", async () => {
    const { digest } = await push("helped:1", 100, guarded);
    // The helper finishes only after this process has served it.
    const login = JSON.stringify({ Username: registryLogin.username, Secret: registryLogin.password });
    proxy.fault = () => ({ status: 200, body: login });
    const script = `#!${process.execPath}\nrequire("http").get("http://${proxy.host}", (response) => response.pipe(process.stdout))`;
    writeFileSync(`${directory}/docker-credential-test`, script, { mode: 0o755 });
    writeFileSync(`${directory}/config.json`, '{"credsStore":"test"}');
    process.env["PATH"] += `:${directory}`;
    registryLogins.push(guarded.host);
    expect(await pullOnNode(`${guarded.host}/helped:1`)).toBe(digest);
  });

  it("do not follow a redirect, whose target is authorized with a token of its own", async () => {
    const { digest } = await push("moved:1");
    const target = await front(open);
    const challenge = { "www-authenticate": `Bearer realm="http://${target.host}/token"` };
    target.fault = ({ url, headers }) => {
      if (url.startsWith("/token")) return { status: 200, body: '{"token":"own"}' };
      return headers.authorization === "Bearer own" ? undefined : { status: 401, headers: challenge };
    };
    proxy.fault = ({ url, headers }) =>
      headers.authorization === undefined
        ? { status: 401, headers: { "www-authenticate": "Basic" } }
        : { status: 307, headers: { location: `http://${target.host}${url}` } };
    expect(await pullOnNode(`${proxy.host}/moved:1`, registryLogin)).toBe(digest);
    expect(new Set(target.requests.map(({ headers }) => headers.authorization))).toEqual(new Set([undefined, "Bearer own"]));
  });
});

describe("a failing registry", () => {
  it("is retried, no sooner than Retry-After says", async () => {
    const { digest } = await push("busy:1");
    const faults = [{ status: 429, headers: { "retry-after": "1" } }, { status: 500 }, undefined, { status: 408 }, { status: 503 }];
    proxy.fault = () => faults.shift();
    expect(await pullOnNode(`${proxy.host}/busy:1`)).toBe(digest);
    expect((proxy.requests[1]?.atMs ?? 0) - (proxy.requests[0]?.atMs ?? 0)).toBeGreaterThan(990);
  });

  it("that cuts every connection delivers a layer piece by piece", async () => {
    const image = await push("cut:1", 650_000);
    proxy.fault = () => ({ cutAfterBytes: 100_000 });
    expect(await pullOnNode(`${proxy.host}/cut:1`)).toBe(image.digest);
    const ranges = requestsFor(image).map(({ headers }) => headers.range);
    expect(ranges.length).toBeGreaterThanOrEqual(7);
    expect(ranges.at(-1)).toMatch(/^bytes=[56]\d{5}-$/);
  });

  it.each(["honors", "ignores"])("that %s ranges completes what an earlier pull left", async (kind) => {
    const image = await push("resumed:1", 300_000);
    proxy.fault = ({ headers }) => (headers.range === undefined ? { cutAfterBytes: 100_000 } : outage);
    await expect(pullOnNode(`${proxy.host}/resumed:1`)).rejects.toThrow("503");
    proxy.requests.length = 0;
    const ranges: (string | undefined)[] = [];
    proxy.fault = ({ url, headers }) => {
      if (url.endsWith(image.layers[0]?.digest ?? "")) ranges.push(headers.range);
      if (kind === "ignores") delete headers.range;
      return undefined;
    };
    expect(await pullOnNode(`${proxy.host}/resumed:1`)).toBe(image.digest);
    expect(ranges).toEqual([expect.stringMatching(/^bytes=[1-9]\d*-$/)]);
  });

  it("or a damaged partial download does not block the next pull", async () => {
    const image = await push("damaged:1", 1_000);
    writeFileSync(`${store.blobPath(image.layers[0]?.digest ?? "")}.part`, "not the layer");
    expect(await pullOnNode(`${proxy.host}/damaged:1`)).toBe(image.digest);
  });

  it("has its message passed to the node, and only a missing image is NOT_FOUND", async () => {
    const name = `${proxy.host}/absent:1`;
    await expect(pullOnNode(name)).rejects.toMatchObject({
      code: "NOT_FOUND",
      message: expect.stringMatching(/not found: manifest unknown$/),
    });
    const body = JSON.stringify({ errors: [{ code: "TOOMANYREQUESTS", message: 'You have reached your "pull" rate limit.' }] });
    proxy.fault = () => ({ ...outage, status: 429, body });
    proxy.requests.length = 0;
    await expect(pullOnNode(name)).rejects.toMatchObject({
      code: "UNKNOWN",
      message: expect.stringContaining(
        '429 Too Many Requests: server message: You have reached your "pull" rate limit. (retry after 3600s)',
      ),
    });
    expect(proxy.requests).toHaveLength(1);
    const { host } = proxy;
    await proxy.close();
    await expect(pullOnNode(name)).rejects.toMatchObject({
      code: "UNKNOWN",
      message: `failed to do request: Get "http://${host}/v2/absent/manifests/1": connect ECONNREFUSED ${host}`,
    });
  });
});

describe("TLS", () => {
  const certify = (host: string, files: Readonly<Record<string, string>>): void => {
    mkdirSync(`${directory}/certs.d/${host}`, { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(`${directory}/certs.d/${host}/${name}`, text);
  };

  /** Makes registry.test a name off loopback that only an HTTP proxy knows, which leads to `port`. */
  const reachByProxy = async (port: number): Promise<string> => {
    const tunnels = createHTTPServer(({ url = "", headers }, response) => {
      const options = { host: "127.0.0.1", port, path: new URL(url).pathname, headers };
      get(options, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))).on("error", () =>
        response.destroy(),
      );
    });
    tunnels.on("connect", (_, client: Socket) => {
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      pipeline(client, connect(port, "127.0.0.1"), client, () => {});
    });
    await once(tunnels.listen(0, "127.0.0.1"), "listening");
    cleanUps.push(() => tunnels.close());
    const address = `127.0.0.1:${(tunnels.address() as AddressInfo).port}`;
    Object.assign(process.env, { HTTP_PROXY: address, HTTPS_PROXY: address, NO_PROXY: "" });
    return `registry.test:${port}`;
  };

  it("is not needed by Docker's registry mirrors, which are tried in order, and only for Docker Hub", async () => {
    const [{ digest }, own] = [await push("library/mirrored:1"), await push("own:1")];
    // Docker Hub's name leads to a registry without TLS, so it fails.
    const host = await reachByProxy(proxy.port);
    const [broken, working] = [await front(open), await front(open)];
    broken.fault = ({ url }) => (url.includes("/blobs/") ? { status: 404 } : undefined);
    const mirrors = ["http://127.0.0.1:1", `http://${broken.host}/`, `http://${working.host}`];
    process.env["XDG_CONFIG_HOME"] = directory;
    mkdirSync(`${directory}/docker`);
    writeFileSync(`${directory}/docker/daemon.json`, JSON.stringify({ "registry-mirrors": mirrors, "insecure-registries": [host] }));
    expect(await pullOnNode("mirrored:1", { username: "me", password: "for-docker-hub" })).toBe(digest);
    expect([broken, working].map(({ requests }) => requests.some(({ url }) => url.includes("/blobs/")))).toEqual([true, true]);
    expect(working.requests.filter(({ headers }) => headers.authorization !== undefined)).toEqual([]);
    working.requests.length = 0;
    expect([await pullOnNode(`${host}/own:1`), working.requests]).toEqual([own.digest, []]);
    await expect(pullByCommand("absent:1")).rejects.toThrow(
      /registry-1\.docker\.io.*; mirror http:\/\/127\.0\.0\.1:1: .*absent.*not found/,
    );
  });

  it("is not needed by a node's own mirrors of Docker Hub, and a node can be kept from contacting a registry", async () => {
    const { digest } = await push("library/direct:1");
    const host = await reachByProxy(proxy.port);
    const hubMirror = await front(open);
    const lookUp = (name: string, settings: RegistrySettings): Promise<string> => {
      const client = RegistryClient.open(parseImageReference(name), undefined, { insecureRegistries: [host], ...settings });
      cleanUps.push(() => client.close());
      return client.manifest("1", signal).then((manifest) => manifest.digest);
    };
    const settings = { mirrors: ["http://127.0.0.1:1"], dockerHubMirrors: [`http://${hubMirror.host}`] };
    expect([await lookUp(`${host}/library/direct:1`, settings), hubMirror.requests]).toEqual([digest, []]);
    expect(await lookUp("direct:1", settings)).toBe(digest);
    await expect(lookUp(`${host}/library/direct:1`, { ...settings, directRegistries: ["10.200.0.0/16"] })).rejects.toThrow("127.0.0.1:1");
  });

  it("is not verified for an insecure mirror, which may have a path", async () => {
    const { digest } = await push("library/below:1");
    await reachByProxy(proxy.port);
    const secure = await front(open, makeCertificates(directory).tls);
    secure.fault = ({ url }) =>
      url.startsWith("/hub/v2/") ? { status: 307, headers: { location: `http://${open.host}${url.slice(4)}` } } : { status: 404 };
    process.env["LENJ_REGISTRY_MIRRORS"] = `https://${secure.host}/hub`;
    await expect(pullByCommand("below:1")).rejects.toThrow("unable to verify the first certificate");
    process.env["LENJ_INSECURE_REGISTRIES"] = secure.host;
    expect(await pullOnNode("below:1")).toBe(digest);
    process.env["LENJ_REGISTRY_MIRRORS"] = "mirror.test";
    await expect(pullByCommand("below:1")).rejects.toThrow('The mirror "mirror.test" in LENJ_REGISTRY_MIRRORS must be an http(s) URL');
  });

  it("is not needed by a registry below localhost", async () => {
    const { digest } = await push("local:1");
    expect(await pullOnNode(`registry.localhost:${proxy.port}/local:1`)).toBe(digest);
  });

  it("is needed by any other registry, unless LENJ_INSECURE_REGISTRIES lists it", async () => {
    const { digest } = await push("plain:1");
    const host = await reachByProxy(proxy.port);
    await expect(pullOnNode(`${host}/plain:1`)).rejects.toThrow("server gave HTTP response to HTTPS client");
    process.env["LENJ_INSECURE_REGISTRIES"] = `other.test,${host}`;
    expect(await pullOnNode(`${host}/plain:1`)).toBe(digest);
  });

  it("is verified, unless docker's daemon.json lists the registry", async () => {
    const { digest } = await push("unverified:1");
    const host = await reachByProxy((await front(open, makeCertificates(directory).tls)).port);
    await expect(pullOnNode(`${host}/unverified:1`)).rejects.toThrow(/Get "https:.*": unable to verify the first certificate/);
    writeFileSync(`${directory}/daemon.json`, JSON.stringify({ "insecure-registries": [host] }));
    expect(await pullOnNode(`${host}/unverified:1`)).toBe(digest);
  });

  it("uses every CA and the client certificate of certs.d, also for the token service", async () => {
    const { digest } = await push("mutual:1");
    const [unrelated, { ca, tls }] = [makeCertificates(directory), makeCertificates(directory)];
    const [registry, tokens] = [await front(open, { ...tls, ca, requestCert: true }), await front(open, tls)];
    tokens.fault = () => ({ status: 200, body: '{"access_token":"t"}' });
    const challenge = { status: 401, headers: { "www-authenticate": `Bearer realm="https://${tokens.host}/token"` } };
    registry.fault = ({ headers }) => (headers.authorization === "Bearer t" ? undefined : challenge);
    certify(registry.host, { "a.crt": unrelated.ca, "company.crt": ca, "client.cert": tls.cert });
    await expect(pullOnNode(`${registry.host}/mutual:1`)).rejects.toThrow(/failed to read the certificates.*client\.key/);
    certify(registry.host, { "client.key": tls.key });
    expect(await pullOnNode(`${registry.host}/mutual:1`)).toBe(digest);
  });
});

describe("the user's cache", () => {
  const newLab = (logins: string[] = []): NodePullOptions => ({
    store: new ImageStore(mkdtempSync(`${directory}/lab-`)),
    cache: new ImageStore(`${directory}/cache`),
    registryLogins: logins,
    signal,
    onProgress: () => {},
  });
  /** The digest, or the kind of failure. */
  const pullIn = async (lab: NodePullOptions, request: PullRequest): Promise<string | undefined> => {
    const result = await pullForNode(request, lab);
    return "failure" in result ? result.failure : lab.store.manifestsOf(result.manifest.digest)?.[0];
  };

  it("gives a new lab an image for one HEAD request, and also without the registry", async () => {
    const platform = { os: "linux", architecture: process.arch === "x64" ? "amd64" : process.arch };
    const { digest } = await open.pushIndex("cached:1", [{ ...(await push("cached:own")), platform }]);
    const name = `${proxy.host}/cached:1`;
    expect(await pullIn(newLab(), { name })).toBe(digest);
    for (const one of [name, `${proxy.host}/cached@${digest}`]) {
      proxy.requests.length = 0;
      expect([await pullIn(newLab(), { name: one }), proxy.requests.map(({ method }) => method)]).toEqual([digest, ["HEAD"]]);
    }
    await proxy.close();
    expect(await pullIn(newLab(), { name })).toBe(digest);
  });

  it.each<[string, (name: string) => Promise<unknown>, boolean]>([
    ["lenj image pull", (name) => pullImage(name, newLab()), true],
    ["--registry-login", (name) => pullIn(newLab([proxy.host]), { name }), true],
    ["a Secret", (name) => pullIn(newLab(), { name, login: registryLogin }), false],
    [
      "a release that recorded no credentials",
      async (name) => {
        await pullImage(name, newLab());
        await newLab().cache?.updateName(name, (image) => image && { mediaType: image.mediaType, digest: image.digest, size: image.size });
      },
      false,
    ],
  ])("keeps a private image that came with %s from pods without credentials", async (_, fill, servesHostLogin) => {
    const { digest } = await push("kept:1", 100, guarded);
    proxy = await front(guarded);
    const name = `${proxy.host}/kept:1`;
    writeFileSync(`${directory}/config.json`, JSON.stringify({ auths: { [proxy.host]: registryLogin } }));
    await fill(name);
    expect(newLab().cache?.manifestsOf(digest)).toEqual([digest]);
    for (const [failure, fault] of Object.entries({ denied: undefined, unreachable: outage })) {
      proxy.fault = () => fault;
      const lab = newLab();
      for (const one of [name, `${proxy.host}/kept@${digest}`]) expect(await pullIn(lab, { name: one })).toBe(failure);
      expect(lab.store.hasBlob(digest)).toBe(false);
    }
    expect(await pullIn(newLab([proxy.host]), { name })).toBe(servesHostLogin ? digest : "unreachable");
  });
});
