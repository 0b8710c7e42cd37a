import { builtinResources } from "@lenj/api";
import { silentLogger } from "@lenj/base";
import { MemoryStorage } from "../testing/memory-storage.js";
import { startTestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { parseEncryptionConfiguration } from "./configuration.js";
import { EncryptedStorage } from "./encrypted-storage.js";

const key = (fill: number): string => Buffer.alloc(32, fill).toString("base64");
const configuration = (providers: string, resources = "secrets"): string => `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [${resources}]
    providers: ${providers}
`;
const named = (kind: string, ...keys: [name: string, fill: number][]): string =>
  `{ ${kind}: { keys: [${keys.map(([name, fill]) => `{ name: ${name}, secret: "${key(fill)}" }`).join(", ")}] } }`;

/** Without key management services. */
const parse = (text: string): ReturnType<typeof parseEncryptionConfiguration> => parseEncryptionConfiguration(text, () => unexpected());
const unexpected = (): never => {
  throw new Error("asked for a key management service");
};

function encrypted(storage: MemoryStorage, text: string): EncryptedStorage {
  let drawn = 0;
  return new EncryptedStorage(storage, {
    rules: parse(text),
    keyRoot: "/registry/",
    places: new Map([["secrets", { group: "", resource: "secrets" }]]),
    draw: (size) => Buffer.alloc(size, ++drawn),
    logger: silentLogger,
  });
}

const textOf = async (storage: MemoryStorage | EncryptedStorage, at = "/registry/secrets/ns/a"): Promise<string> =>
  Buffer.from((await storage.get(at)).record?.value ?? []).toString("latin1");

describe("EncryptedStorage", () => {
  it.each(["aescbc", "aesgcm", "secretbox"])("keeps secrets, and nothing else, under upstream's prefix by %s", async (kind) => {
    const storage = new MemoryStorage();
    const own = encrypted(storage, configuration(`[${named(kind, ["k1", 1])}, { identity: {} }]`));
    await own.create("/registry/secrets/ns/a", Buffer.from("password"));
    await own.create("/registry/configmaps/ns/a", Buffer.from("plain"));
    const stored = await textOf(storage);
    expect(stored.startsWith(`k8s:enc:${kind}:v1:k1:`)).toBe(true);
    expect(stored).not.toContain("password");
    expect(await textOf(own)).toBe("password");
    expect(await textOf(storage, "/registry/configmaps/ns/a")).toBe("plain");
  });

  it("reads what older keys wrote, and says that it is outdated", async () => {
    const storage = new MemoryStorage();
    await encrypted(storage, configuration(`[${named("aescbc", ["old", 1])}]`)).create("/registry/secrets/ns/a", Buffer.from("one"));
    await storage.create("/registry/secrets/ns/b", Buffer.from("two"));
    const own = encrypted(storage, configuration(`[${named("secretbox", ["new", 2])}, ${named("aescbc", ["old", 1])}, { identity: {} }]`));
    for (const [name, text] of [
      ["a", "one"],
      ["b", "two"],
    ] as const) {
      const { record } = await own.get(`/registry/secrets/ns/${name}`);
      expect(Buffer.from(record?.value ?? []).toString()).toBe(text);
      expect(own.isOutdated(record?.value as Uint8Array)).toBe(true);
    }
    const { record } = await own.get("/registry/secrets/ns/a");
    await own.replace("/registry/secrets/ns/a", Buffer.from("one"), record?.revision ?? 0);
    expect(own.isOutdated((await own.get("/registry/secrets/ns/a")).record?.value as Uint8Array)).toBe(false);
    expect(await textOf(encrypted(storage, configuration("[{ identity: {} }]")))).toMatch(/^k8s:enc:secretbox/);
  });
});

describe("a server whose secrets are encrypted", () => {
  it("renews them under the first key when they are written unchanged", async () => {
    const storage = new MemoryStorage();
    const own = encrypted(storage, configuration(`[${named("aesgcm", ["k1", 1])}]`));
    Object.defineProperty(own, "revision", { get: () => storage.revision });
    const test = await startTestAssembly({ declarations: builtinResources, storage: own as never });
    const front = new TestFront(test);
    const path = "/api/v1/namespaces/ns/secrets";
    await front.request("POST", path, { body: { metadata: { name: "a" }, stringData: { a: "b" } } });
    await test.caughtUp();
    own.replaceRules(parse(configuration(`[${named("aesgcm", ["k2", 2], ["k1", 1])}]`)));
    const { document } = await front.request("GET", `${path}/a`);
    expect(document).toMatchObject({ data: { a: "Yg==" } });
    expect(await textOf(storage)).toMatch(/^k8s:enc:aesgcm:v1:k1:/);
    expect((await front.request("PUT", `${path}/a`, { body: document })).code).toBe(200);
    expect(await textOf(storage)).toMatch(/^k8s:enc:aesgcm:v1:k2:/);
    await test.caughtUp();
    const { revision } = storage;
    await front.request("PUT", `${path}/a`, { body: { ...(document as object), metadata: { name: "a" } } });
    expect(storage.revision).toBe(revision);
    await test.close();
  });
});

describe("a server that lacks the key of a secret", () => {
  it.each(["before", "after"])("reports an error instead of its absence, if it was written %s the start", async (time) => {
    const storage = new MemoryStorage();
    const at = "/registry/secrets/ns/a";
    const write = () => encrypted(storage, configuration(`[${named("aescbc", ["k1", 1])}]`)).create(at, Buffer.from("{}"));
    if (time === "before") await write();
    const test = await startTestAssembly({ declarations: builtinResources, storage });
    if (time === "after") await write();
    const front = new TestFront(test);
    const path = "/api/v1/namespaces/ns/secrets";
    const message = expect.stringContaining(`cannot read the stored object ${at}: it is encrypted with aescbc:v1:k1`);
    for (const url of [`${path}/a`, `${path}/a?resourceVersion=0`, path, `${path}?resourceVersion=0`, "/api/v1/secrets?limit=1"])
      expect(await front.request("GET", url)).toMatchObject({ code: 500, document: { message } });
    for (const url of [`${path}/a`, path]) expect(await front.request("DELETE", url)).toMatchObject({ code: 500, document: { message } });
    expect((await front.request("GET", `${path}?watch=true`)).document).toMatchObject({ type: "ERROR", object: { message } });
    expect((await front.request("GET", `${path}/b`)).code).toBe(404);
    expect((await front.request("GET", "/api/v1/namespaces/other/secrets")).code).toBe(200);
    await storage.delete(at, (await storage.get(at)).record?.revision ?? 0);
    expect(await front.request("GET", path)).toMatchObject({ code: 200, document: { items: [] } });
    await test.close();
  });
});

describe("parseEncryptionConfiguration()", () => {
  it.each([
    ["kind: Other", "kind must be EncryptionConfiguration"],
    [configuration("[{ identity: {} }]", "'*'"), "use '*.' to encrypt all the resources from core API group"],
    [configuration("[{ identity: {}, aescbc: {} }]"), "resources[0].providers[0]: Invalid value: more than one provider"],
    [
      configuration(`[{ aescbc: { keys: [{ name: a, secret: "YWJj" }] } }]`),
      'keys[0].secret: Invalid value: "REDACTED": secret is not of the expected length, got 3',
    ],
    [configuration(`[{ aescbc: { keys: [{ name: a, secret: "not base64!" }] } }]`), "secrets must be base64 encoded"],
    [configuration("[{ kms: {} }]"), "providers[0].kms.name: Required value: name is a mandatory field for a provider"],
    [configuration("[{ kms: { name: a } }]"), "KMSv1 is deprecated"],
    [
      configuration('[{ kms: { name: a, apiVersion: v2, endpoint: "https://a" } }]'),
      'unsupported scheme "https" for KMS provider, only unix is',
    ],
  ])("refuses %j", (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });
});
