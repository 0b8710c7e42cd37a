import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { endpointsOf } from "./endpoints.js";

const services: Record<string, corev1.ServiceSpec> = {
  web: {
    ports: [
      { name: "dns", port: 80, protocol: "UDP" },
      { name: "http", port: 80 },
    ],
  },
  outside: { type: "ExternalName", externalName: "a.example.", ports: [{ name: "http", port: 80, targetPort: 8443 }] },
  loop: { type: "ExternalName", externalName: "loop.shop.svc.cluster.local" },
};
const ports = [
  { name: "dns", port: 53 },
  { name: "http", port: 8080 },
];
const slices = [
  { ports, endpoints: null },
  { ports: null, endpoints: null },
  { ports, endpoints: [{ addresses: ["10.244.0.2"] }] },
];

it.each([
  ["web", 80, [{ host: "10.244.0.2", port: 8080 }]],
  ["web", 81, []],
  ["outside", "http", { name: "a.example", port: 8443 }],
  ["outside", 443, { name: "a.example", port: 443 }],
  ["loop", 80, []],
])("Service %s has at port %s the endpoints %j, whatever empty slices it has", (service, port, expected) => {
  const view = {
    service: (_: string, name: string) => services[name] && { spec: services[name] },
    slices: () => slices as discoveryv1.EndpointSlice[],
  };
  expect(endpointsOf({ namespace: "shop", service, port }, view)).toEqual(expected);
});
