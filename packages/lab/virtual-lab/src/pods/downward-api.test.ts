import { PodLab } from "../testing/pod-lab.js";

let lab: PodLab;
beforeAll(async () => {
  lab = await PodLab.start();
});
afterAll(() => lab.virtual.close());

it("shows the kubelet's own annotations to a pod, but not to the API server", async () => {
  const env = ["source", "seen"].map((name) => ({
    name,
    valueFrom: { fieldRef: { fieldPath: `metadata.annotations['kubernetes.io/config.${name}']` } },
  }));
  await lab.createPod("shown", { command: ["echo", "$(source)", "$(seen)"], env }, { restartPolicy: "Never" });
  await lab.until(() => lab.run("kubectl logs shown"), /^api [\d-]+T[\d:]+\.\d{9}Z$/);
  const stored = JSON.parse(await lab.field("pod shown", ".metadata.annotations")) as Record<string, string>;
  expect(Object.keys(stored)).toEqual(["kubectl.kubernetes.io/last-applied-configuration"]);
});
