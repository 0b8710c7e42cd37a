import { beforeUpdate, cloneJSON } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { admit, context } from "../../../testing/writes.js";
import { pod as declaration } from "./index.js";
import { resizeStrategy } from "./strategy.js";

const sized = (name: string, resources: corev1.ResourceRequirements): corev1.Container => ({ name, image: "web:1", resources });
const admitted = (spec: Partial<corev1.PodSpec>): corev1.Pod =>
  admit("", "Pod", { metadata: { name: "web" }, spec: { containers: [sized("app", {})], ...spec } });

it("has a pod with limits of its own ask for what its containers do, and for the limit where they are silent", () => {
  const containers = [sized("a", { requests: { cpu: "100m" } }), sized("b", { limits: { cpu: "150m" } })];
  const { spec, status } = admitted({ containers, resources: { limits: { cpu: "4", memory: "1Gi" } } });
  expect(spec?.resources?.requests).toEqual({ cpu: "250m", memory: "1Gi" });
  expect(status?.qosClass).toBe("Burstable");
});

it.each<[Partial<corev1.PodSpec>, string]>([
  [
    {
      resources: { requests: { cpu: "1" } },
      containers: [sized("a", { requests: { cpu: "600m" } }), sized("b", { requests: { cpu: "600m" } })],
    },
    'spec.resources.requests[cpu]: Invalid value: "1": must be greater than or equal to aggregate container requests of 1200m',
  ],
  [
    { resources: { limits: { memory: "1Gi" } }, containers: [sized("a", { requests: { memory: "1Mi" }, limits: { memory: "2Gi" } })] },
    'spec.resources.containers[0][memory].limits: Invalid value: "2Gi": must be less than or equal to pod limits of 1Gi',
  ],
  [
    { resources: { limits: { "ephemeral-storage": "1Gi" } } },
    'spec.resources.limits[ephemeral-storage]: Unsupported value: "ephemeral-storage"',
  ],
  [{ hostUsers: false, hostPID: true }, "spec.HostPID: Forbidden: when `hostUsers` is false"],
  [
    { os: { name: "linux" }, containers: [{ ...sized("a", {}), securityContext: { windowsOptions: {} } }] },
    "spec.containers[0].securityContext.windowsOptions: Forbidden: windows options cannot be set for a linux pod",
  ],
])("refuses %j", (spec, message) => expect(() => admitted(spec)).toThrow(message));

it("lets a pod that was stored in spite of a newer rule lose its finalizer, and break no other", () => {
  const good = admitted({ hostUsers: false });
  const old = {
    ...good,
    metadata: { ...good.metadata, resourceVersion: "1", finalizers: ["example.com/x"] },
    spec: { ...good.spec, hostPID: true },
  } as corev1.Pod;
  const update = (metadata: object) => () =>
    beforeUpdate(declaration, declaration.strategy, {
      object: cloneJSON({ ...old, metadata: { ...old.metadata, ...metadata } }),
      old,
      context,
    });
  expect(update({ finalizers: [] })).not.toThrow();
  expect(update({ annotations: { "container.apparmor.security.beta.kubernetes.io/app": "x" } })).toThrow("invalid AppArmor profile name");
});

it("lets a pod be changed that was stored with fewer defaults", () => {
  const object = admitted({ containers: [sized("a", { requests: { cpu: "1" } })], resources: { limits: { memory: "1Gi" } } });
  object.metadata = { ...object.metadata, resourceVersion: "1" };
  const old = cloneJSON(object);
  delete old.spec?.resources?.requests?.["cpu"];
  expect(() => beforeUpdate(declaration, declaration.strategy, { object, old, context })).not.toThrow();
});

it.each([
  [["b", "a"], "spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize"],
  [["a", "b", "c"], "spec.containers: Forbidden: containers may not be added or removed on resize"],
])("refuses to resize the containers a and b as %j", (names, message) => {
  const old = admitted({ containers: [sized("a", {}), sized("b", {})] });
  const object = { ...cloneJSON(old), spec: { ...old.spec, containers: names.map((name) => sized(name, {})) } };
  expect(() => beforeUpdate(declaration, resizeStrategy, { object, old, context })).toThrow(message);
});
