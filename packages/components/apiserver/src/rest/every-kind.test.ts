// What holds for every kind, whichever it is: a new one is held to it as soon as it is declared.
import { builtinResources } from "@lenj/api";
import { type Sample, samples } from "@lenj/api/testing";
import { formatAPIVersion, type KubernetesObject, type ResourceDeclaration } from "@lenj/apimachinery";
import { decodeProtobuf } from "@lenj/apimachinery/schema";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

const protobuf = "application/vnd.kubernetes.protobuf";
const merge = { "content-type": "application/merge-patch+json" };

let test: TestAssembly;
let front: TestFront;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterAll(() => test.close());

/** Some kinds have loops of the server's own behind them. */
async function settled(): Promise<void> {
  for (let revision = -1; revision !== test.storage.revision;) {
    revision = test.storage.revision;
    await test.caughtUp();
    for (let turn = 0; turn < 5; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  }
}

const written = builtinResources.filter(({ verbs }) => verbs.includes("create") && verbs.includes("get"));

describe.each(
  written.map((declaration) => [`${declaration.gvk.kind}.${declaration.gvk.group}/${declaration.gvk.version}`, declaration] as const),
)("%s", (id, { gvk, plural, scope, hasGeneration, subresources }: ResourceDeclaration) => {
  const { object = {}, change, status, name = "sample" } = samples[id] as Sample;
  const root = gvk.group === "" ? `/api/${gvk.version}` : `/apis/${gvk.group}/${gvk.version}`;
  const collection = `${root}${scope === "Namespaced" ? "/namespaces/default" : ""}/${plural}`;
  const url = `${collection}/${name}`;
  const body = { kind: gvk.kind, apiVersion: formatAPIVersion(gvk.group, gvk.version), metadata: { name }, ...object };

  /** The answer's object, which has to have this code. */
  const send = async (method: string, to: string, given?: object | string, headers: Record<string, string> = {}): Promise<Served> => {
    const { code, document }: TestAnswer = await front.request(method, to, { ...(given !== undefined && { body: given }), headers });
    if (code > 299) throw new Error(`${method} ${to}: ${code} ${(document as { message?: string }).message}`);
    await settled();
    return document;
  };

  it("leaves nothing behind after a dry run, nor after a mistake", async () => {
    const { revision } = test.storage;
    await send("POST", `${collection}?dryRun=All`, body);
    await expect(send("POST", `${collection}?fieldValidation=Strict`, { ...body, colour: "red" })).rejects.toThrow(
      'strict decoding error: unknown field "colour"',
    );
    const twice = JSON.stringify(body).replace("{", '{"kind":"Other",');
    await expect(send("POST", `${collection}?fieldValidation=Strict`, twice, { "content-type": "application/json" })).rejects.toThrow(
      'duplicate field "kind"',
    );
    expect(test.storage.revision).toBe(revision);
  });

  it("is made with a generation if it has one, and read alike in all forms", async () => {
    const made = await send("POST", collection, body);
    expect(made).toMatchObject({ kind: gvk.kind, metadata: { name, uid: expect.any(String), creationTimestamp: expect.any(String) } });
    expect(made.metadata.generation).toBe(hasGeneration ? 1 : undefined);
    const { bytes, headers } = await front.request("GET", url, { headers: { accept: protobuf } });
    if (headers["content-type"] === protobuf) expect(decodeProtobuf(test.schemas, bytes)).toEqual(await send("GET", url));
    // Upstream stores a new claim without a default, which its first update then writes.
    if (gvk.kind === "PersistentVolumeClaim") await send("PUT", url, await send("GET", url));
    const present = await send("GET", url);
    expect(await send("PUT", url, present)).toEqual(present);
  });

  it("counts changes of what is wanted, and nothing else, in its generation", async () => {
    await send("PATCH", url, { metadata: { labels: { a: "b" } } }, merge);
    // Who watches slices by their labels has to see these as part of them.
    const before = gvk.kind === "EndpointSlice" ? 2 : 1;
    expect((await send("GET", url)).metadata.generation).toBe(hasGeneration ? before : undefined);
    if (change === undefined) return;
    // Upstream counts a CSIDriver's changes from 0, and a PriorityClass's not at all.
    const after = ["CSIDriver", "PriorityClass"].includes(gvk.kind) ? 1 : hasGeneration ? before + 1 : undefined;
    expect((await send("PATCH", url, change, merge)).metadata.generation).toBe(after);
  });

  if (subresources.some((subresource) => subresource.name === "status"))
    it("keeps status and what is wanted apart", async () => {
      const before = await send("GET", url);
      const changed = await send("PATCH", `${url}/status`, { ...change, status }, merge);
      expect({ ...changed, status: null, metadata: null }).toEqual({ ...before, status: null, metadata: null });
      expect(changed.status).toMatchObject(status as object);
      expect(changed.metadata.generation).toBe(before.metadata.generation);
      const { status: _status, ...rest } = changed;
      expect((await send("PUT", url, rest)).status).toEqual(changed.status);
    });

  it("is gone when it is deleted", async () => {
    await send("DELETE", `${url}?gracePeriodSeconds=0&propagationPolicy=Background`);
    const { code } = await front.request("GET", url);
    // Namespaces stay until somebody has emptied them.
    expect(code).toBe(gvk.kind === "Namespace" ? 200 : 404);
  });
});

interface Served extends KubernetesObject {
  readonly metadata: NonNullable<KubernetesObject["metadata"]>;
  readonly status?: object;
}
