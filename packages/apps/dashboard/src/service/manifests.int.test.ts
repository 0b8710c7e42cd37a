import { formatYAML } from "@lenj/apimachinery/yaml";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import { applyEdit, createObjects, readObject } from "./manifests.js";

const crd = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ids.example.com }
spec:
  group: example.com
  scope: Cluster
  names: { plural: ids, kind: ID }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }]`;

it("keeps a 64-bit integer exact through a creation and an edit", async () => {
  const lab = await startVirtualLab({ seed: 1, nodes: 1 });
  const { signal } = new AbortController();
  const read = async () => formatYAML(await readObject(lab.observer.transport, "/apis/example.com/v1/ids/a", signal));
  try {
    for (const yaml of [crd, "apiVersion: example.com/v1\nkind: ID\nmetadata: { name: a }\nvalue: 9007199254740993"]) {
      expect((await lab.finish(createObjects(lab.user.transport, yaml, "default", signal))).errors).toEqual([]);
      await lab.runUntil(lab.clock.monotonicMs() + 1_000);
    }
    const original = await read();
    expect(await lab.finish(applyEdit({ ...lab.user, clock: lab.clock }, { original, edited: `${original}added: []\n` }, signal))).toEqual(
      [],
    );
    expect((await read()).split("\n")).toEqual(expect.arrayContaining(["value: 9007199254740993", "added: []"]));
  } finally {
    await lab.close();
  }
}, 120_000);

it("leaves only the objects that failed in the text, so that it can be created again", async () => {
  const lab = await startVirtualLab({ seed: 1, nodes: 1 });
  const create = (yaml: string) => lab.finish(createObjects(lab.user.transport, yaml, "default", new AbortController().signal));
  const map = (name: string): string => `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`;
  try {
    const list = `{ apiVersion: v1, kind: List, items: [${map("c")}, ${map("BAD-d")}] }`;
    const first = await create([map("a"), `# kept\n${map("BAD-b")}`, list, map("e")].join("\n---\n"));
    expect(first.created.map(({ name }) => name)).toEqual(["a", "c", "e"]);
    expect(first.remaining).toMatch(/^# kept\n/);
    expect(first.errors).toEqual([expect.stringMatching(/^line 2: .*BAD-b/), expect.stringMatching(/^line 4: .*BAD-d/)]);
    expect(await create(first.remaining.replaceAll("BAD-", ""))).toMatchObject({ created: [{ name: "b" }, { name: "d" }], errors: [] });
  } finally {
    await lab.close();
  }
}, 120_000);
