import type { corev1 } from "@lenj/proto/k8s";
import { placePod } from "../../core/node-snapshot.js";
import { node } from "../../testing/cluster.js";
import { classOfResource, extendedClaimOn } from "./extended-resources.js";

const gpu = "example.com/gpu";
const deviceClass = (name: string, extendedResourceName?: string, creationTimestamp = "2026-01-01T00:00:00Z") => ({
  metadata: { name, creationTimestamp },
  spec: { ...(extendedResourceName !== undefined && { extendedResourceName }) },
});

it("knows classes by the resource they name, the newest first, and each by its own name", () => {
  const classes = [deviceClass("old", gpu), deviceClass("new", gpu, "2026-02-01T00:00:00Z"), deviceClass("plain")];
  const named = (resource: string): string | undefined => classOfResource(resource, classes)?.metadata?.name;
  expect([gpu, "deviceclass.resource.kubernetes.io/plain", "example.com/fpga"].map(named)).toEqual(["new", "plain", undefined]);
});

it("lets init containers use the devices of those that run later, and asks once for what is missing", () => {
  const wants = (name: string, count: number, more = {}): corev1.Container => ({
    name,
    resources: { requests: { cpu: "1", [gpu]: String(count) } },
    ...more,
  });
  const spec = {
    initContainers: [wants("load", 3), wants("proxy", 1, { restartPolicy: "Always" }), wants("warm", 4)],
    containers: [wants("app", 2)],
  };
  const devices = { classOfResource: () => deviceClass("gpu", gpu) } as never;
  const made = extendedClaimOn(placePod({ metadata: { name: "p" }, spec }), node("n"), new Set([gpu]), devices);
  const requests = made?.claim.spec?.devices?.requests?.map(({ name, exactly }) => `${name}: ${exactly?.count}`);
  expect(requests).toEqual(["container-1-request-1: 1", "container-2-request-1: 2", "container-3-request-1: 2"]);
  expect(made?.mappings.map(({ containerName, requestName }) => `${containerName} ${requestName.slice(0, 11)}`)).toEqual([
    ...["proxy container-1", "app container-3", "load container-1", "load container-3"],
    ...["warm container-3", "warm container-2"],
  ]);
});

it("leaves a node alone that counts the resource itself", () => {
  const devices = { classOfResource: () => deviceClass("gpu", gpu) } as never;
  const pod = placePod({ metadata: { name: "p" }, spec: { containers: [{ name: "c", resources: { requests: { [gpu]: "1" } } }] } });
  expect(extendedClaimOn(pod, node("n", { allocatable: { [gpu]: "2" } }), new Set([gpu]), devices)).toBeUndefined();
});
