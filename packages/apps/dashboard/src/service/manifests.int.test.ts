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
