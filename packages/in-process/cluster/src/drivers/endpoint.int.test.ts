// Clients of other processes and languages on a cluster in a test.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { itNeeding } from "@lenj/base/testing";
import { type Cluster, startCluster } from "../index.js";

const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: web }] }
`;

describe("a cluster's HTTPS endpoint, in real time", () => {
  let cluster: Cluster;
  let folder: string;

  beforeAll(async () => {
    cluster = await startCluster({ clock: "real", behaviourOf: () => ({ startsAfterMs: 50 }) });
    folder = mkdtempSync(`${tmpdir()}/lenj-endpoint-`);
    writeFileSync(`${folder}/kubeconfig`, await cluster.kubeconfig());
    writeFileSync(`${folder}/web.yaml`, manifest);
  }, 60_000);

  afterAll(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true });
  });

  const kubectl = async (...args: string[]): Promise<string> => {
    const env = { ...process.env, HOME: folder, KUBECONFIG: `${folder}/kubeconfig` };
    return (await promisify(execFile)("kubectl", args, { env })).stdout;
  };

  itNeeding(
    ["kubectl"],
    "serves kubectl, which sees what the test sees",
    async () => {
      expect(await kubectl("apply", "-f", `${folder}/web.yaml`)).toBe("deployment.apps/web created\n");
      expect(await kubectl("rollout", "status", "deployment/web", "--timeout=50s")).toContain("successfully rolled out");
      expect(await cluster.pods("default")).toHaveLength(2);
      expect(cluster.decisions.some(({ verb, resource }) => verb === "bind" && resource === "pods")).toBe(true);
    },
    60_000,
  );

  itNeeding(
    ["kubectl"],
    "lets an operator bring its own kinds, which kubectl knows at once",
    async () => {
      const manifests = lenjPath("examples/custom-resource.yaml");
      // The kinds that follow a definition are there when it is established.
      await kubectl("apply", "-f", manifests).catch(() => "not yet");
      await kubectl("wait", "--for=condition=established", "crd/crontabs.stable.example.com", "--timeout=30s");
      await kubectl("apply", "-f", manifests);
      expect((await kubectl("get", "ct", "--field-selector", "spec.schedule=0 3 * * *", "--no-headers")).split(/\s+/).slice(0, 6)).toEqual([
        ...["nightly", "0", "3", "*", "*", "*"],
      ]);
      expect(await kubectl("explain", "crontab.spec.schedule")).toContain("When it runs");
      await kubectl("scale", "ct/nightly", "--replicas=4");
      expect(await kubectl("get", "crontabs.v1alpha1.stable.example.com", "nightly", "-o", "jsonpath={.apiVersion} {.spec.replicas}")).toBe(
        "stable.example.com/v1alpha1 4",
      );
      await expect(kubectl("patch", "ct/nightly", "--type=merge", "-p", '{"spec":{"replicas":11}}')).rejects.toThrow(
        "replicas must not exceed maxReplicas",
      );
      expect(await kubectl("get", "all", "-l", "team=night", "-o", "name")).toBe("crontab.stable.example.com/nightly\n");
      await kubectl("delete", "-f", manifests, "--ignore-not-found", "--timeout=30s");
    },
    60_000,
  );

  it("lets nobody in without its certificate", async () => {
    const { url } = await cluster.listen();
    const code = await new Promise((resolve, reject) => {
      const asked = request(`${url}/api/v1/secrets`, { rejectUnauthorized: false }, (answer) => {
        answer.resume();
        resolve(answer.statusCode);
      });
      asked.on("error", reject).end();
    });
    expect(code).toBe(401);
  });
});
