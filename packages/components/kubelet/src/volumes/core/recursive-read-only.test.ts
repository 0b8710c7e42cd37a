import type { corev1 } from "@lenj/proto/k8s";
import { isRecursiveReadOnly, mountStatuses } from "./recursive-read-only.js";

const mount = (more: Partial<corev1.VolumeMount>): corev1.VolumeMount => ({ name: "v", mountPath: "/v", readOnly: true, ...more });

it.each<[Partial<corev1.VolumeMount>, boolean, boolean | string]>([
  [{}, true, false],
  [{ recursiveReadOnly: "IfPossible" }, true, true],
  [{ recursiveReadOnly: "IfPossible" }, false, false],
  [{ recursiveReadOnly: "Enabled" }, true, true],
  [{ recursiveReadOnly: "Enabled" }, false, "not supported by the runtime"],
  [{ recursiveReadOnly: "Enabled", readOnly: false }, true, "not read-only"],
  [{ recursiveReadOnly: "Enabled", mountPropagation: "HostToContainer" }, true, 'not compatible with propagation "HostToContainer"'],
])("%j with support %s: %s", (more, isSupported, expected) => {
  const judge = (): boolean => isRecursiveReadOnly(mount(more), isSupported);
  if (typeof expected === "string") expect(judge).toThrow(expected);
  else expect(judge()).toBe(expected);
});

it("shows what became of each mount", () => {
  const volumeMounts = [mount({ recursiveReadOnly: "IfPossible" }), mount({ name: "w", readOnly: false })];
  expect(mountStatuses({ name: "c", volumeMounts }, false)).toEqual([
    { name: "v", mountPath: "/v", readOnly: true, recursiveReadOnly: "Disabled" },
    { name: "w", mountPath: "/v" },
  ]);
});
