import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { saveRunningImages } from "./node-images.js";

it("saves the images of containers from their status, and those of volumes from the kubelet's record", () => {
  const hosts = mkdtempSync(`${tmpdir()}/lenj-node-images-`);
  try {
    mkdirSync(`${hosts}/n1/kubelet/pods/u`, { recursive: true });
    writeFileSync(`${hosts}/n1/kubelet/pods/u/image-volumes-app.json`, JSON.stringify({ model: "sha256:2" }));
    const spec = {
      nodeName: "n1",
      containers: [{ name: "app", image: "web:1" }],
      volumes: [{ name: "model", image: { reference: "model:1" } }],
    };
    const containerStatuses = [{ name: "app", image: "web:1", imageID: "sha256:1", ready: true, restartCount: 0 }];
    saveRunningImages([{ metadata: { uid: "u" }, spec, status: { containerStatuses } }], hosts);
    expect(JSON.parse(readFileSync(`${hosts}/n1/kubelet/restored-images.json`, "utf8"))).toEqual({
      "u/app/web:1": "sha256:1",
      "u/app:model/model:1": "sha256:2",
    });
  } finally {
    rmSync(hosts, { recursive: true });
  }
});
