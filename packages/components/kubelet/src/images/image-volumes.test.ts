import { container, pod } from "../testing/pod-fixtures.js";
import { ensureImageVolumes } from "./image-volumes.js";

it("asks for the images that a container mounts, each by its own policy", async () => {
  const ensure = jest.fn().mockResolvedValue({ id: "sha256:1" });
  const volumes = ["model", "unused"].map((name) => ({ name, image: { reference: `${name}:1`, pullPolicy: "Never" as const } }));
  const app = container("app", { imagePullPolicy: "Always", volumeMounts: [{ name: "model", mountPath: "/model" }] });
  const found = await ensureImageVolumes({ ensure } as never, { pod: pod({ volumes }), container: app } as never);
  expect(found).toEqual(new Map([["model", "sha256:1"]]));
  expect(ensure.mock.calls).toMatchObject([[{ container: { image: "model:1", imagePullPolicy: "Never" } }]]);
});
