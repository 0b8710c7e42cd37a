// Watches through a kill of the only api-server: every acknowledged write is an event, once and in order.
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { programOf } from "@lenj/base/programs";
import { describeNeeding } from "@lenj/base/testing";
import {
  type ApiClient,
  createApiClient,
  type GroupVersionResource,
  InformerFactory,
  type KubeObject,
  resources,
  SystemClock,
  SystemRandom,
} from "@lenj/client";
import { createEtcdClient } from "@lenj/etcd-client";
import { ended, ownStore, ProcessCluster, stores, until } from "./testing/process-cluster.js";

jest.setTimeout(240_000);

const namespace = "default";
const encryption = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    { resources: ["secrets"], providers: [{ aescbc: { keys: [{ name: "k", secret: Buffer.alloc(32, 7).toString("base64") }] } }] },
  ],
};
const widgets: GroupVersionResource = { group: "example.com", version: "v1", resource: "widgets" };
const schema = { type: "object", properties: { spec: { type: "object", properties: { color: { type: "string" } } } } };
const definition = {
  metadata: { name: "widgets.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [
      { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: schema }, selectableFields: [{ jsonPath: ".spec.color" }] },
    ],
  },
};

/** Each watches the red objects. */
const subjects = [
  { resource: resources.secrets, selector: { labelSelector: "color=red" }, body: () => ({ apiVersion: "v1", kind: "Secret" }) },
  {
    resource: widgets,
    selector: { fieldSelector: "spec.color=red" },
    body: (color: string) => ({ apiVersion: "example.com/v1", kind: "Widget", spec: { color } }),
  },
] as const;
type Subject = (typeof subjects)[number];

/** The writes to each object, and what the watches make of them. */
const life = [
  ["red", "ADDED"],
  ["red", "MODIFIED"],
  ["blue", "DELETED"],
  ["blue", undefined],
  ["red", "ADDED"],
  [undefined, "DELETED"],
] as const;

const lineOf = (type: string, { metadata }: KubeObject): string => `${metadata?.name} ${type} ${metadata?.labels?.["step"]}`;

function connect({ pem, ports }: ProcessCluster, transport: "REST" | "gRPC"): Promise<ApiClient> {
  const credentials = { caData: pem.ca, clientCertificateData: pem.cert, clientKeyData: pem.key, namespace };
  // Nothing serves REST at the gRPC port, so that client cannot fall back.
  if (transport === "gRPC")
    return createApiClient({ ...credentials, server: `https://127.0.0.1:${ports.grpc}`, grpcServer: `127.0.0.1:${ports.grpc}` });
  return createApiClient({ ...credentials, server: `https://127.0.0.1:${ports.rest}` });
}

class Writer {
  /** The events of the acknowledged writes, and of those without a response. */
  readonly certain: string[] = [];
  readonly possible = new Set<string>();
  #count = 0;

  constructor(
    private readonly client: ApiClient,
    readonly subject: Subject,
  ) {}

  /** Takes a new object through its life, or as far as the server responds. */
  async writeOne(): Promise<void> {
    const { client, subject } = this;
    const name = `o${this.#count++}`;
    for (const [step, [color, type]] of life.entries()) {
      const object = { ...subject.body(color ?? ""), metadata: { name, namespace, labels: { color: color ?? "", step: `${step}` } } };
      // An object leaves with the last state that was selected.
      const line = type && `${name} ${type} ${type === "DELETED" ? step - 1 : step}`;
      try {
        if (color === undefined) await client.delete(subject.resource, { namespace, name });
        else if (step === 0) await client.create(subject.resource, object);
        else await client.patch(subject.resource, { namespace, name }, { type: "merge", body: object });
      } catch {
        if (line !== undefined) this.possible.add(line);
        return await sleep(100);
      }
      if (line !== undefined) this.certain.push(line);
    }
  }

  async expectAll(seen: readonly string[]): Promise<void> {
    await until(() => seen.includes(this.certain.at(-1) ?? "") || seen.some((line) => line.startsWith("ERROR")), "the last event arrives");
    expect(seen.filter((line) => !this.possible.has(line))).toEqual(this.certain);
    expect(new Set(seen).size).toBe(seen.length);
  }
}

/** Resumes from the last version after every break, and never lists. */
function follow(client: ApiClient, { resource, selector }: Subject, from: string, signal: AbortSignal): string[] {
  const seen: string[] = [];
  let resourceVersion = from;
  const watch = async (): Promise<void> => {
    for await (const event of client.watch(resource, { namespace, ...selector, resourceVersion, allowBookmarks: true, signal })) {
      if (event.type === "ERROR") return void seen.push(`ERROR ${event.object.code}`);
      if (event.type !== "BOOKMARK") seen.push(lineOf(event.type, event.object));
      resourceVersion = event.object.metadata?.resourceVersion ?? "";
    }
  };
  void (async () => {
    while (!signal.aborted && !seen.at(-1)?.startsWith("ERROR")) await watch().catch(() => sleep(100));
  })();
  return seen;
}

function inform(factory: InformerFactory, { resource, selector }: Subject): string[] {
  const seen: string[] = [];
  factory.informer(resource, { namespace, ...selector }).addHandler({
    onAdd: (object) => seen.push(lineOf("ADDED", object)),
    onUpdate: (_, object) => seen.push(lineOf("MODIFIED", object)),
    onDelete: (object) => seen.push(lineOf("DELETED", object)),
  });
  return seen;
}

const firstEvent = async (cluster: ProcessCluster, from: string): Promise<unknown> =>
  JSON.parse((await cluster.fetch(`/api/v1/secrets?watch=true&timeoutSeconds=10&resourceVersion=${from}`)).body.split("\n")[0] ?? "");
const expired = { type: "ERROR", object: { code: 410, reason: "Expired" } };

for (const kind of stores)
  describeNeeding(kind.needs, `on ${kind.name}`, () => {
    it("watches and informers miss and repeat nothing, until the store is compacted", async () => {
      await using cluster = await ProcessCluster.start(kind, async (folder) => {
        await writeFile(`${folder}/encryption.json`, JSON.stringify(encryption));
        return [`--encryption-provider-config=${folder}/encryption.json`];
      });
      const [rest, grpc] = [await connect(cluster, "REST"), await connect(cluster, "gRPC")];
      const factory = new InformerFactory({ client: grpc, clock: new SystemClock(), random: new SystemRandom() });
      const stop = new AbortController();
      const { signal } = stop;
      try {
        await rest.create({ group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" }, definition);
        await until(async () => (await cluster.fetch("/apis/example.com/v1/widgets")).code === 200, "the CRD is served");
        const { resourceVersion: start } = await rest.list(widgets);
        const writers = subjects.map((subject) => new Writer(rest, subject));
        const followAll = (subject: Subject): string[][] => [rest, grpc].map((client) => follow(client, subject, start, signal));
        const watches = writers.map(({ subject }) => [...followAll(subject), inform(factory, subject)]);
        factory.start();
        await factory.waitForSync(signal);

        let isWriting = true;
        const writing = writers.map(async (writer) => {
          while (isWriting && !signal.aborted) await writer.writeOne();
          await writer.writeOne();
        });
        const moreWrites = async (): Promise<void> => {
          const counts = writers.map(({ certain }) => certain.length);
          await until(() => writers.every(({ certain }, at) => certain.length > (counts[at] as number) + 20), "writes succeed");
        };
        for (let kills = 0; kills < 2; kills += 1) {
          await moreWrites();
          await ended(cluster.server, "SIGKILL");
          await cluster.startServer();
        }
        // These are certain to start before the cache's history.
        for (const [at, { subject }] of writers.entries()) watches[at]?.push(...followAll(subject));
        await moreWrites();
        isWriting = false;
        await Promise.all(writing);
        for (const [at, writer] of writers.entries()) for (const seen of watches[at] ?? []) await writer.expectAll(seen);

        // The boundary: the first change after the compaction needs a previous value from before it.
        const kept = await rest.create<KubeObject>(resources.secrets, { metadata: { name: "kept", namespace } });
        const revision = Number(kept.metadata?.resourceVersion);
        await rest.delete(resources.secrets, { namespace, name: "kept" });
        stop.abort();
        await factory.close();
        await ended(cluster.server, "SIGKILL");
        await using store = createEtcdClient({ endpoints: cluster.storeEndpoints });
        await store.compact({ revision, physical: true });
        await cluster.startServer();
        expect(await firstEvent(cluster, `${revision - 1}`)).toMatchObject(expired);
        for await (const event of rest.watch(resources.secrets, { resourceVersion: `${revision}` })) {
          expect(event).toMatchObject({ type: "DELETED", object: { metadata: { name: "kept" } } });
          break;
        }
      } finally {
        stop.abort();
        await Promise.all([factory.close(), rest.close(), grpc.close()]);
      }
    });
  });

it.each([
  ["with a bumped revision while the api-server was down", true],
  ["to a lower revision under a running api-server", false],
])("a watch gets 410 after the store was restored %s", async (_, isBumped) => {
  await using cluster = await ProcessCluster.start(ownStore);
  const store = (...args: string[]): Buffer => execFileSync(process.execPath, [programOf("store"), ...args]);
  const rest = await connect(cluster, "REST");
  const { resourceVersion } = await rest.list(resources.secrets);
  const writer = new Writer(rest, subjects[0]);
  await writer.writeOne();
  store("snapshot", "save", `${cluster.folder}/backup.db`, "--endpoints", cluster.storeEndpoints.join());
  for (let count = 0; count < 4; count += 1) await writer.writeOne();
  await rest.close();

  if (isBumped) await ended(cluster.server, "SIGKILL");
  await ended(cluster.store, "SIGKILL");
  rmSync(`${cluster.folder}/store-0`, { recursive: true });
  store(
    "restore",
    `${cluster.folder}/backup.db`,
    ...cluster.restoreFlags,
    ...(isBumped ? ["--bump-revision=1000", "--mark-compacted"] : []),
  );
  cluster.startStore();
  if (isBumped) await cluster.startServer();
  await until(async () => (await cluster.fetch("/api/v1/namespaces/default/secrets/none")).code === 404, "the store is back");
  expect(await firstEvent(cluster, resourceVersion)).toMatchObject(expired);
});
