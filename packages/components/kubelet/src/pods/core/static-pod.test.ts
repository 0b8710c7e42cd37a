import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../../testing/pod-fixtures.js";
import { hasDesiredStateChanged } from "./desired-state.js";
import { annotations } from "./identity.js";
import { apiReference, isOtherGeneration, placeStaticPod, withMirrorStatus } from "./static-pod.js";

describe("apiReference()", () => {
  const from = (valueFrom: corev1.EnvVarSource): corev1.Pod => pod({ containers: [container("app", { env: [{ name: "X", valueFrom }] })] });
  it.each<[string | undefined, corev1.Pod]>([
    [undefined, pod({ volumes: [{ name: "v", hostPath: { path: "/srv" } }] })],
    ["serviceaccounts", pod({ serviceAccountName: "default" })],
    ["secrets", pod({ imagePullSecrets: [{ name: "login" }] })],
    ["secrets", from({ secretKeyRef: { name: "s", key: "k" } })],
    ["configmaps", from({ configMapKeyRef: { name: "c", key: "k" } })],
    ["configmaps", pod({ initContainers: [container("init", { envFrom: [{ configMapRef: { name: "c" } }] })] })],
    ["secrets (via secret volumes)", pod({ volumes: [{ name: "v", secret: { secretName: "s" } }] })],
    [
      "serviceaccounts (via projected volumes)",
      pod({ volumes: [{ name: "v", projected: { sources: [{ serviceAccountToken: { path: "t" } }] } }] }),
    ],
    [undefined, pod({ volumes: [{ name: "v", projected: { sources: [{ downwardAPI: {} }] } }] })],
  ])("is %s", (reference, wanted) => expect(apiReference(wanted)).toBe(reference));
});

describe("generations of a static pod", () => {
  const place = (hash: string, name = "db"): corev1.Pod =>
    placeStaticPod(
      { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers: [container("app")] } },
      { file: "/m/db.yaml", nodeName: "n1", hash, nowMs: 0 },
    );
  const mirrorOf = (own: corev1.Pod, status: corev1.PodStatus): corev1.Pod => ({
    ...own,
    metadata: { ...own.metadata, annotations: { [annotations.configMirror]: own.metadata?.annotations?.[annotations.configHash] ?? "" } },
    status,
  });

  it("share their name and nothing else", () => {
    expect(place("a").metadata).toMatchObject({ name: "db-n1", namespace: "default", uid: "a" });
    expect(isOtherGeneration(place("a"), place("b"))).toBe(true);
    expect(isOtherGeneration(place("a"), place("a"))).toBe(false);
    expect(isOtherGeneration(place("a"), place("b", "web"))).toBe(false);
    expect(isOtherGeneration(place("a"), pod({}, { name: "db-n1", namespace: "default", uid: "b" }))).toBe(false);
  });

  it("go on from the status that their own mirror shows, unless it is a last one", () => {
    const running = { phase: "Running" } as const;
    expect(withMirrorStatus(place("a"), mirrorOf(place("a"), running)).status).toEqual(running);
    expect(withMirrorStatus(place("a"), mirrorOf(place("b"), running)).status).toBeUndefined();
    expect(withMirrorStatus(place("a"), mirrorOf(place("a"), { phase: "Failed" })).status).toBeUndefined();
  });
});

describe("hasDesiredStateChanged()", () => {
  const gated = (status: "True" | "False", version: string): corev1.Pod => ({
    ...pod({ readinessGates: [{ conditionType: "example.com/open" }] }, { resourceVersion: version }),
    status: { phase: "Running", conditions: [{ type: "example.com/open" as never, status }] },
  });

  it("is not moved by what the kubelet writes itself", () => {
    expect(
      hasDesiredStateChanged(pod({}, { resourceVersion: "1" }), { ...pod({}, { resourceVersion: "2" }), status: { phase: "Running" } }),
    ).toBe(false);
  });

  it("sees a changed spec, a deletion and an opened readiness gate", () => {
    expect(hasDesiredStateChanged(pod({}), pod({ activeDeadlineSeconds: 5 }))).toBe(true);
    expect(hasDesiredStateChanged(pod({}), pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z" }))).toBe(true);
    expect(hasDesiredStateChanged(gated("False", "1"), gated("True", "2"))).toBe(true);
    expect(hasDesiredStateChanged(gated("True", "1"), gated("True", "2"))).toBe(false);
  });
});

it("uses a manifest's UID as its hash, and adds one toleration and nothing else to its spec", () => {
  const written = pod({ tolerations: [{ operator: "Exists", effect: "NoExecute", tolerationSeconds: 5 }] }, { namespace: "" });
  const { metadata, spec } = placeStaticPod(written, { nodeName: "n1", hash: "a", nowMs: 0 });
  expect(metadata).toMatchObject({ namespace: "default", annotations: { [annotations.configHash]: "u1" } });
  expect(spec).toEqual({ ...written.spec, nodeName: "n1", tolerations: [{ operator: "Exists", effect: "NoExecute" }] });
});
