import { findLastingChange, planUndo } from "./undo-changes.js";

it("restores only what differs in the desired state", () => {
  const original = { metadata: { resourceVersion: "1" }, spec: { replicas: 3, ports: [1], paused: false, keep: 1 }, status: { ready: 3 } };
  const changed = { metadata: { resourceVersion: "2", labels: { a: "b" } }, spec: { replicas: 1, ports: [1, 2], keep: 1, new: { a: 1 } } };
  expect(planUndo(original, changed)).toEqual({
    metadata: { labels: { a: null } },
    spec: { replicas: 3, ports: [1], paused: false, new: null },
  });
  expect(planUndo(original, { ...original, metadata: { resourceVersion: "2" }, status: {} } as object)).toBeUndefined();
});

const claim = (storage: string) => ({ spec: { resources: { requests: { storage } } } });
const crd = (name: string) => ({ spec: { versions: [{ name: "v0" }, { name, storage: true }] } });

it.each([
  ["PersistentVolumeClaim", claim("1Gi"), claim("2Gi"), "size"],
  ["PersistentVolumeClaim", claim("1Gi"), claim("1024Mi"), undefined],
  ["Secret", {}, { immutable: true }, "`immutable`"],
  ["ConfigMap", { immutable: true }, { immutable: true }, undefined],
  ["CustomResourceDefinition", crd("v1"), crd("v2"), "storage version"],
])("finds a change of a %s that cannot be undone", (kind, before, after, field) => {
  const [existing, manifest] = [before, after].map((fields) => [{ kind, metadata: { namespace: "a", name: "b" }, ...fields }]);
  expect(findLastingChange(manifest ?? [], existing ?? [])?.split(" would")[0]).toBe(field && `The ${field} of the existing ${kind} a/b`);
});
