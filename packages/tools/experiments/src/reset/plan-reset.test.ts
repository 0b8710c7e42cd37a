import type { ServedResource } from "@lenj/client";
import { describeListed, type Listed, planReset, type ResetPlan } from "./plan-reset.js";

const listed = (kind: string, name: string, metadata: object = {}, rest: object = {}): Listed => ({
  resource: { kind, group: kind === "Lease" ? "coordination.k8s.io" : "" } as ServedResource,
  object: { metadata: { name, uid: `${kind} ${name}`, ...metadata }, ...rest },
});

const plan = (before: Listed[], now: Listed[]): ResetPlan =>
  planReset(
    before,
    now,
    before.map(({ resource }) => resource),
  );
const deleted = { deletionTimestamp: "2030-01-01T00:00:00Z" };

it("deletes what is new, except volumes, and shortens the grace period of pods", () => {
  const now = [
    listed("Namespace", "shop"),
    listed("Secret", "inside", { namespace: "shop" }),
    listed("Secret", "outside", { namespace: "default" }),
    listed("Secret", "going", { namespace: "default", ...deleted }),
    listed("PersistentVolume", "data"),
    listed("Pod", "slow", { namespace: "shop", ...deleted, deletionGracePeriodSeconds: 30 }),
    listed("Pod", "quick", { namespace: "shop", ...deleted, deletionGracePeriodSeconds: 1 }),
  ];
  const { differing, doomed } = plan([], now);
  expect(differing).toEqual(now);
  expect(doomed.map(describeListed)).toEqual(["Namespace shop", "Secret shop/inside", "Secret default/outside", "Pod shop/slow"]);
});

it.each([
  ["a taint", "Node", {}, { spec: { taints: [{ key: "a" }] } }, true],
  ["a node's capacity", "Node", {}, { status: { capacity: { gpu: "1" } } }, true],
  ["a node's conditions", "Node", {}, { status: { conditions: [{ type: "Ready" }] } }, false],
  ["the status of another kind", "Service", {}, { status: { conditions: [{ type: "Ready" }] } }, true],
  ["the holder of a component's Lease", "Lease", { namespace: "kube-system" }, { spec: { holderIdentity: "b" } }, false],
  ["the holder of a user's Lease", "Lease", { namespace: "shop" }, { spec: { holderIdentity: "b" } }, true],
])("knows whether %s matters", (_, kind, metadata, change, matters) => {
  const { differing, doomed } = plan([listed(kind, "a", metadata)], [listed(kind, "a", { ...metadata, resourceVersion: "2" }, change)]);
  expect([differing.length > 0, doomed]).toEqual([matters, []]);
});

it("misses any object but an Event", () => {
  expect(plan([listed("Event", "a"), listed("Secret", "b")], []).missing.map(describeListed)).toEqual(["Secret b"]);
});

it("finalizes a namespace only when it is terminating and empty", () => {
  const namespaces = [listed("Namespace", "active"), listed("Namespace", "empty", deleted), listed("Namespace", "full", deleted)];
  const { emptied } = plan([], [...namespaces, listed("Pod", "last", { namespace: "full", ...deleted })]);
  expect(emptied.map(describeListed)).toEqual(["Namespace empty"]);
});

it("keeps the account that a controller has got meanwhile", () => {
  const namespace = "kube-system";
  const binding = listed("ClusterRoleBinding", "binder", {}, { subjects: [{ kind: "ServiceAccount", namespace, name: "binder" }] });
  const now = ["binder", "mine"].map((name) => listed("ServiceAccount", name, { namespace }));
  const { differing, missing } = planReset([binding], now, []);
  expect([differing.map(describeListed), missing]).toEqual([["ServiceAccount kube-system/mine"], []]);
});
