import { holdsClaim } from "./controller.js";

const claimOf = (uid: string) => ({
  metadata: { name: "web-data", ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "web", uid, controller: true }] },
});
const podWith = (source: object, metadata = {}, nodeName = "a") => ({
  metadata: { name: "web", uid: "1", ...metadata },
  spec: { nodeName, containers: [], volumes: [{ name: "data", ...source }] },
});
const ephemeral = { ephemeral: {} };
const named = { persistentVolumeClaim: { claimName: "web-data" } };
const leaving = (seconds: number) => ({ deletionTimestamp: "2025-01-01T00:00:00Z", deletionGracePeriodSeconds: seconds });

test.each([
  ["a running pod holds its ephemeral claim", podWith(ephemeral), "1", true],
  ["a pod that is still stopping holds it", podWith(ephemeral, leaving(30)), "1", true],
  ["a pod that is shut down lets it go", podWith(ephemeral, leaving(0)), "1", false],
  ["a pod does not hold another pod's ephemeral claim", podWith(ephemeral), "2", false],
  ["a claim that is named is held until the pod is gone", podWith(named, leaving(0)), "2", true],
  ["a pod without a node holds nothing", podWith(named, {}, ""), "1", false],
])("%s", (_, pod, owner, holds) => {
  expect(holdsClaim(pod, claimOf(owner))).toBe(holds);
});
