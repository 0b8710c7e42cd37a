// Pulls from a registry that nobody's certificate store knows, over TLS, with docker's token login.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { makeCertificates } from "../../testing/test-certificates.js";
import { TestRegistry } from "../../testing/test-registry.js";
import { observeNodePrivileges } from "../host/node-facts.js";
import { Launcher } from "../launcher/launcher.js";
import { ImageStore } from "./image-store.js";
import { LayerStack } from "./layer-stack.js";

const login = { username: "robot", password: "secret", token: "t0ken" };
const credentials = { username: "robot", password: "secret", identityToken: "", registryToken: "" };
const architecture = { x64: "amd64", arm64: "arm64" }[process.arch as "x64" | "arm64"];
const signal = new AbortController().signal;

describeNeeding(["openssl"], "a registry over HTTPS", () => {
  let directory: string;
  let registry: TestRegistry;
  const launchers: Launcher[] = [];
  let certificates: ReturnType<typeof makeCertificates>;
  const name = (image: string): string => `${registry.host}/${image}`;
  const open = (insecureRegistries: readonly string[] = []): ImageStore => {
    const privileges = observeNodePrivileges();
    const launcher = new Launcher(join(directory, "bin"), privileges.architecture);
    launchers.push(launcher);
    return new ImageStore({
      indexDirectory: directory,
      storeDirectory: join(directory, "images"),
      userName: "node",
      mirrors: [],
      insecureRegistries,
      certificatesDirectory: join(directory, "certs"),
      privileges,
      launcher,
      logger: silentLogger,
    });
  };
  const trust = (): void => {
    const baseDirectory = join(directory, "certs", registry.host);
    mkdirSync(baseDirectory, { recursive: true });
    writeFileSync(join(baseDirectory, "ca.crt"), certificates.ca);
  };

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "lenj-registry-"));
    certificates = makeCertificates(directory);
    registry = new TestRegistry();
    await registry.listen({ tls: certificates.tls, login });
    await registry.add({
      name: "team/web:own",
      layers: [
        [
          { header: { name: "a" }, content: "below" },
          { header: { name: "gone" }, content: "x" },
        ],
        [{ header: { name: ".wh.gone" } }, { header: { name: "b" }, content: "above" }],
      ],
    });
    await registry.add({ name: "team/web:foreign", layers: [[{ header: { name: "wrong" }, content: "x" }]] });
    registry.addIndex("team/web:1", [
      { name: "team/web:foreign", architecture: "s390x" },
      { name: "team/web:own", architecture },
    ]);
  });
  afterEach(async () => {
    for (const launcher of launchers.splice(0)) launcher.close();
    await registry.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it("is pulled from: login by challenge, the list's manifest for this machine, whiteouts", async () => {
    trust();
    const store = open();
    await store.pull(name("team/web:1"), credentials, signal);
    const image = store.find(name("team/web:1"));
    expect(new LayerStack(image?.layers ?? []).namesIn("/").sort()).toEqual(["a", "b"]);
    expect(image?.repoDigests).toEqual([`${registry.host}/team/web@${registry.digest("team/web:1")}`]);
    // One challenge, one token, and everything else with it.
    expect(registry.requests.filter((request) => request.includes("/token?"))).toEqual([
      `GET /token?service=test&scope=${encodeURIComponent("repository:team/web:pull")}`,
    ]);
    expect(registry.requests.filter((request) => request.endsWith("/manifests/1"))).toHaveLength(2);
  }, 30_000);

  it("may keep a list in a list, and its images are found by the beginning of their IDs", async () => {
    trust();
    registry.addIndex("team/web:foreign-only", [{ name: "team/web:foreign", architecture: "s390x" }]);
    registry.addIndex("team/web:nested", [{ name: "team/web:foreign-only" }, { name: "team/web:1" }]);
    const store = open();
    const id = await store.pull(name("team/web:nested"), credentials, signal);
    const digits = id.slice("sha256:".length);
    expect([digits.slice(0, 13), id.slice(0, 20), digits].map((text) => store.find(text)?.id)).toEqual([id, id, id]);
    expect(store.find("0123456789abcdef")).toBeUndefined();
    store.remove(digits.slice(0, 13));
    expect(store.list()).toEqual([]);
  }, 30_000);

  it("is pulled from by digest, which must be the content's", async () => {
    trust();
    const digest = registry.digest("team/web:own");
    const store = open();
    await store.pull(name(`team/web@${digest}`), credentials, signal);
    expect(store.find(name(`team/web@${digest}`))?.repoTags).toEqual([]);
    store.remove(name(`team/web@${digest}`));
    registry.swapManifest("team/web:foreign", digest);
    await expect(store.pull(name(`team/web@${digest}`), credentials, signal)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining(`manifest digest mismatch: expected ${digest}`),
    });
  }, 30_000);

  it("whose layers are not what their digests say is refused, and leaves nothing behind", async () => {
    trust();
    registry.corruptBlobs();
    const store = open();
    await expect(store.pull(name("team/web:1"), credentials, signal)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(readdirSync(join(directory, "images", "rootfs"))).toEqual([]);
  }, 30_000);

  it.each([
    ["without credentials", undefined],
    ["with a wrong password", { ...credentials, password: "guess" }],
  ])(
    "denies %s",
    async (_, given) => {
      trust();
      await expect(open().pull(name("team/web:1"), given, signal)).rejects.toMatchObject({
        code: "UNKNOWN",
        message: expect.stringContaining("failed to authorize: failed to fetch oauth token: unexpected status: 401 Unauthorized"),
      });
    },
    30_000,
  );

  it("is not trusted with another's CA, unless it is listed as insecure", async () => {
    certificates = makeCertificates(directory);
    trust();
    await expect(open().pull(name("team/web:1"), credentials, signal)).rejects.toMatchObject({
      code: "UNKNOWN",
      message: expect.stringMatching(/failed to do request: Get "https:.*certificate/),
    });
    expect(registry.requests).toEqual([]);
    await expect(open([registry.host]).pull(name("team/web:1"), credentials, signal)).resolves.toMatch(/^sha256:/);
  }, 30_000);
});
