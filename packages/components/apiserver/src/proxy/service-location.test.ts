import type { KubeObject } from "../auth/ports.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { endpointOfService, podOfService } from "./service-location.js";

const metadata = (name: string, about: object = {}): object => ({ metadata: { name, namespace: "ns", ...about } });
const toPod = (name: string, namespace = "ns"): object => ({ targetRef: { kind: "Pod", name, namespace } });

function cluster(endpoint: object, spec: object = {}): MemoryReader {
  const reader = new MemoryReader();
  const put = (group: string, resource: string, object: object): void => reader.put({ group, resource }, object as KubeObject);
  put("", "services", { ...metadata("web"), spec: { ports: [{ port: 80 }], ...spec } });
  put("", "pods", { ...metadata("web-1"), status: { podIP: "10.0.0.1", podIPs: [{ ip: "10.0.0.1" }, { ip: "fd00::1" }] } });
  const slice = { ports: [{ port: 8080 }], endpoints: [endpoint] };
  put("discovery.k8s.io", "endpointslices", { ...metadata("web-x", { labels: { "kubernetes.io/service-name": "web" } }), ...slice });
  return reader;
}

describe("podOfService()", () => {
  it("leads to a ready pod behind the service", () => {
    for (const address of ["10.0.0.1", "fd00::1"])
      expect(podOfService(cluster({ addresses: [address], ...toPod("web-1") }), "ns", "web", "")).toEqual({ host: address, port: 8080 });
  });

  it.each<[string, object, object]>([
    ["an address that no pod stands for", { addresses: ["10.0.0.1"] }, {}],
    ["another address than the pod's", { addresses: ["10.200.0.11"], ...toPod("web-1") }, {}],
    ["a pod of another namespace", { addresses: ["10.0.0.1"], ...toPod("web-1", "other") }, {}],
    ["a pod that is not there", { addresses: ["10.0.0.1"], ...toPod("web-2") }, {}],
    ["a pod that is not ready", { addresses: ["10.0.0.1"], ...toPod("web-1"), conditions: { ready: false } }, {}],
    ["another host by its name", { addresses: [] }, { type: "ExternalName", externalName: "localhost" }],
  ])("does not lead to %s", (_what, endpoint, spec) => {
    expect(() => podOfService(cluster(endpoint, spec), "ns", "web", "")).toThrow('no endpoints available for service "web"');
  });
});

describe("endpointOfService()", () => {
  it("leads extension servers and webhooks wherever the service says", () => {
    expect(endpointOfService(cluster({ addresses: ["10.200.0.11"] }), "ns", "web", "")).toEqual({ host: "10.200.0.11", port: 8080 });
  });
});
