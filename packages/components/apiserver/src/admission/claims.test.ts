import type { KubeObject } from "../auth/ports.js";
import { testWrite } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { persistentVolumeClaimResize, storageObjectInUseProtection } from "./claims.js";
import type { AdmissionDependencies } from "./ports.js";

const claim = (storage: string, phase = "Bound"): KubeObject =>
  ({
    metadata: { name: "data" },
    spec: { storageClassName: "standard", resources: { requests: { storage } } },
    status: { phase },
  }) as KubeObject;

it("StorageObjectInUseProtection keeps claims and volumes until somebody says that nobody uses them", async () => {
  const write = testWrite({ of: "/persistentvolumeclaims", object: claim("1Gi") });
  await storageObjectInUseProtection.admit?.(write);
  expect(write.object?.metadata?.finalizers).toEqual(["kubernetes.io/pvc-protection"]);
});

describe("PersistentVolumeClaimResize", () => {
  const reader = new MemoryReader();
  const plugin = persistentVolumeClaimResize({ reader } as unknown as AdmissionDependencies);
  const grow = async (old: KubeObject): Promise<void> =>
    plugin.validate?.(testWrite({ of: "/persistentvolumeclaims", operation: "UPDATE", object: claim("2Gi"), old }));

  it("lets a claim grow where its class does", async () => {
    await expect(grow(claim("1Gi"))).rejects.toThrow("the storageclass that provisions the pvc must support resize");
    reader.put({ group: "storage.k8s.io", resource: "storageclasses" }, {
      metadata: { name: "standard" },
      allowVolumeExpansion: true,
    } as KubeObject);
    await expect(grow(claim("1Gi"))).resolves.toBeUndefined();
    await expect(grow(claim("1Gi", "Pending"))).rejects.toThrow("Only bound persistent volume claims can be expanded");
  });
});
