import { temporaryDirectory } from "@lenj/base/testing";
import { PullRecordStore } from "./pull-record-store.js";

const directory = temporaryDirectory("pulls");

it("records pulls of one image that end at once", async () => {
  const store = new PullRecordStore(directory);
  const record = {
    kind: "ImagePulledRecord",
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    lastUpdatedTime: "",
    imageRef: "sha256:a",
  } as const;
  await Promise.all(["web:1", "web:1", "web:2"].map((image) => store.begin(image).then(() => store.end(image, record))));
  expect(await store.read("sha256:a")).toEqual(record);
});
