// The lab of the quick run. It needs neither root nor kubectl.
import { readFileSync } from "node:fs";
import { describeNeeding, eventually, labNeeds, temporaryDirectory } from "@lenj/base/testing";
import { createApiClient, loadKubeconfig, resources, type TypedApiClient } from "@lenj/client";
import { parse } from "yaml";
import { runFirstPod } from "./first-pod.js";
import { Lab, repository } from "./lab.js";

const namespace = "default";
const example = (name: string): object => ({
  ...parse(readFileSync(`${repository}examples/${name}.yaml`, "utf8")),
  metadata: { name: "web", namespace },
});

describeNeeding(labNeeds, "a small lab", () => {
  let lab: Lab | undefined;
  let client: TypedApiClient;

  beforeAll(async () => {
    // The test command takes down what it finds in LENJ_E2E_STATE, even after an interruption.
    lab = new Lab(`${process.env["LENJ_E2E_STATE"] ?? temporaryDirectory("e2e")}/lab-smoke`);
    // As for an ordinary user on Debian, the PATH lacks the directories of nft and tc.
    const { PATH = "" } = process.env;
    process.env["PATH"] = PATH.split(":")
      .filter((directory) => !directory.endsWith("/sbin"))
      .join(":");
    try {
      await lab.up("--compact", "--nodes", "1", "--store-replicas", "1");
    } finally {
      process.env["PATH"] = PATH;
    }
    client = await createApiClient(await loadKubeconfig(lab.kubeconfig));
  }, 240_000);

  afterAll(async () => {
    await client?.close();
    await lab?.down();
  }, 120_000);

  it("runs a pod that is created at once, which reaches a Service by name at its first attempt", async () => {
    expect(lab && (await runFirstPod(lab))).toBe("HTTP 200");
  }, 240_000);

  it("runs a Deployment, which another pod reaches by its Service's name", async () => {
    await client.create(resources.deployments, example("deployment"));
    await client.create(resources.services, example("service"));
    const script = "until wget -qO- -T 2 http://web/ > /dev/termination-log; do sleep 1; done";
    const pod = {
      metadata: { name: "client", namespace },
      spec: { restartPolicy: "Never", containers: [{ name: "client", image: "lenj.local/web:1", command: ["sh", "-c", script] }] },
    };
    await client.create(resources.pods, pod);
    const readEnd = async () => (await client.get(resources.pods, pod.metadata)).status?.containerStatuses?.[0]?.state?.terminated;
    expect(await eventually("the pod to end", readEnd, 150_000)).toMatchObject({
      exitCode: 0,
      message: expect.stringMatching(/^Hello from web-/),
    });
  }, 240_000);
});
