import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../testing/pod-fixtures.js";
import type { VolumeRequest } from "./plugin.js";
import { PodVolumes } from "./pod-volumes.js";

it("words a file error as Go does, and keeps the PersistentVolume that it is about", async () => {
  const bound: corev1.PersistentVolume = { metadata: { name: "pv" } };
  const setUp = async ({ acquire }: VolumeRequest): Promise<never> => {
    await acquire?.(bound);
    throw Object.assign(new Error("EROFS: read-only file system, mkdir '/data'"), { syscall: "mkdir", path: "/data" });
  };
  const place = { plugins: { claim: { find: async () => undefined, setUp } }, directoryOf: () => "", makeParent: async () => {} };
  const wanted = pod({
    containers: [container("app", { volumeMounts: [{ name: "v", mountPath: "/v" }] })],
    volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }],
  });
  const prepared = new PodVolumes(place as never).prepare({ pod: wanted } as never, new AbortController().signal);
  await expect(prepared).rejects.toMatchObject({ message: "mkdir /data: read-only file system", bound });
});
