import type { corev1 } from "@lenj/proto/k8s";
import { successorsOf } from "./successors.js";

/** "web-h1-a" belongs to the ReplicaSet web-h1, and "db-0" to the StatefulSet db. */
function pod(name: string, uid = name, metadata: object = {}): corev1.Pod {
  const [app, hash, suffix] = name.split("-");
  const owner = suffix === undefined ? { kind: "StatefulSet", name: app } : { kind: "ReplicaSet", name: `${app}-${hash}` };
  const labels = { "pod-template-hash": hash };
  return {
    metadata: { namespace: "a", name, uid, labels, ownerReferences: [{ ...owner, controller: true }], ...metadata },
  } as unknown as corev1.Pod;
}

const before = [pod("web-h1-a"), pod("web-h1-b"), pod("db-0")];
const follow = (peer: string, ...now: corev1.Pod[]): unknown[] =>
  successorsOf([pod(peer)], new Set(before.map(({ metadata }) => metadata?.uid ?? "")), now).map(({ metadata }) => metadata?.uid);

it("follows a StatefulSet's pod by its name", () => expect(follow("db-0", pod("db-0", "new"), pod("db-1"))).toEqual(["new"]));

it("does not take a scale-up for a replacement", () => expect(follow("web-h1-a", ...before, pod("web-h1-c"))).toEqual(["web-h1-a"]));

it("follows one new pod of the same Deployment, also of its next revision", () => {
  const [older, newer] = ["01", "02"].map((second) => ({ creationTimestamp: `2026-01-01T00:00:${second}Z` }));
  expect(follow("web-h1-a", pod("web-h1-b"), pod("api-h1-c"), pod("web-h2-d", "d", newer), pod("web-h2-c", "c", older))).toEqual(["c"]);
});

it("keeps a terminating peer beside its replacement", () => {
  const leaving = pod("web-h1-a", "web-h1-a", { deletionTimestamp: "2026-01-01T00:00:00Z" });
  expect(follow("web-h1-a", leaving, pod("web-h1-c"))).toEqual(["web-h1-a", "web-h1-c"]);
});
