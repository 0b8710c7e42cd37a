import type { KubeObject } from "../auth/ports.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { endpointOfService, podOfService } from "./service-location.js";

const metadata = (name: string, about: object = {}): object => ({ metadata: { name, namespace: "ns", ...about } });
const toPod = (name: string, namespace = "ns"): object => ({ targetRef: { kind: "Pod", name, namespace } });

function cluster(subset: object, portName = ""): MemoryReader {
  const reader = new MemoryReader();
  const put = (group: string, resource: string, object: object): void => reader.put({ group, resource }, object as KubeObject);
  const ports = [{ name: portName, port: 8080 }];
  put("", "services", { ...metadata("web"), spec: { ports: [{ name: portName, port: 80 }] } });
  put("", "pods", { ...metadata("web-1"), status: { podIP: "10.0.0.1", podIPs: [{ ip: "10.0.0.1" }, { ip: "fd00::1" }] } });
  put("", "endpoints", { ...metadata("web"), subsets: [{ ports, ...subset }] });
  const slice = { ports, endpoints: [{ addresses: ["10.200.0.11"] }] };
  put("discovery.k8s.io", "endpointslices", { ...metadata("web-x", { labels: { "kubernetes.io/service-name": "web" } }), ...slice });
  return reader;
}

const ready = { ip: "10.0.0.1", ...toPod("web-1") };
const locate = (reader: MemoryReader, port = "", drawn = 0): object =>
  podOfService(reader, { namespace: "ns", name: "web", port, id: "web" }, { below: () => drawn });

describe("podOfService()", () => {
  it("leads to any ready pod behind the service", () => {
    const reader = cluster({ addresses: [ready, { ...ready, ip: "fd00::1" }] });
    expect([locate(reader), locate(reader, "", 1)]).toEqual(["10.0.0.1", "fd00::1"].map((host) => ({ host, port: 8080 })));
  });

  it("needs the name or number of a named port, even of the only one", () => {
    const reader = cluster({ addresses: [ready] }, "http");
    for (const port of ["http", "80"]) expect(locate(reader, port)).toEqual({ host: "10.0.0.1", port: 8080 });
    expect(() => locate(reader)).toThrow("no endpoints available");
    expect(() => locate(reader, "81")).toThrow('no service port 81 found for service "web"');
  });

  it.each<[string, object]>([
    ["an address that no pod stands for", { addresses: [{ ip: "10.0.0.1" }] }],
    ["another address than the pod's", { addresses: [{ ...ready, ip: "10.200.0.11" }] }],
    ["a pod of another namespace", { addresses: [{ ...ready, ...toPod("web-1", "other") }] }],
    ["a pod that is not there", { addresses: [{ ...ready, ...toPod("web-2") }] }],
    ["a pod that is not ready", { notReadyAddresses: [ready] }],
  ])("does not lead to %s", (_what, subset) => {
    expect(() => locate(cluster(subset))).toThrow('no endpoints available for service "web"');
  });
});

describe("endpointOfService()", () => {
  it("leads extension servers and webhooks wherever the service says", () => {
    expect(endpointOfService(cluster({}), "ns", "web", "80")).toEqual({ host: "10.200.0.11", port: 8080 });
  });
});
