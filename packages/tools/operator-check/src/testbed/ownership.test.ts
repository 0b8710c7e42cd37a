import type { KubeObject } from "@lenj/client";
import { Ownership, uidOf } from "./ownership.js";

const object = (kind: string, name: string, metadata: object = {}): KubeObject => ({
  kind,
  metadata: { name, uid: name, namespace: "shared", ...metadata },
});

it("tells a run's objects from those that somebody else creates meanwhile", () => {
  const ownership = new Ownership([object("Namespace", "own")]);
  const set = { ...object("StatefulSet", "db"), spec: { volumeClaimTemplates: [{ metadata: { name: "data" } }] } };
  const pod = object("Pod", "db-0", { ownerReferences: [{ uid: "db" }] });
  const own = [
    object("Secret", "of-pod", { ownerReferences: [{ uid: "db-0" }] }),
    pod,
    object("PersistentVolumeClaim", "data-db-0"),
    object("Secret", "inside", { namespace: "own" }),
  ];
  const others = [
    object("Secret", "foreign"),
    object("PersistentVolumeClaim", "data-db-copy-0"),
    object("ServiceAccount", "default", { namespace: "own" }),
  ];
  for (const one of [...own, ...others]) ownership.observe(one);
  ownership.claim(set);
  expect(ownership.isGarbage(pod)).toBe(false);
  ownership.observe(set, true);
  expect(ownership.isGarbage(pod)).toBe(true);
  expect(ownership.remaining.map(uidOf)).toEqual(own.map(uidOf));
  expect(ownership.isOwn(object("PersistentVolumeClaim", "data-db-1"))).toBe(false);
});
