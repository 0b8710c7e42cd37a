import { type APIObjects, PodVolumes, volumePlugin } from "@lenj/kubelet";
import { container, pod } from "@lenj/kubelet/testing";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { fakeVolumePlace } from "./fake-volumes.js";

// Every source that the API knows and no plugin here makes; images are the runtime's.
const foreign = (loadSchemaTable().types["io.k8s.api.core.v1.VolumeSource"]?.fields ?? [])
  .map(({ name }) => name)
  .filter((name) => name !== "image" && volumePlugin({ name: "v", [name]: {} }) === undefined);

it("lets no pod run without a volume that nothing here can make", async () => {
  expect(foreign).toEqual(expect.arrayContaining(["nfs", "iscsi", "gitRepo", "awsElasticBlockStore"]));
  for (const source of foreign) {
    const mounting = pod({
      volumes: [{ name: "v", [source]: {} }],
      containers: [container("app", { volumeMounts: [{ name: "v", mountPath: "/v" }] })],
    });
    const volumes = new PodVolumes(fakeVolumePlace({} as APIObjects));
    await expect(
      volumes.prepare({ pod: mounting, podIPs: [], hostIPs: [], allocatable: {} }, new AbortController().signal),
    ).rejects.toThrow('failed to get Plugin from volumeSpec for volume "v" err=no volume plugin matched');
  }
});
