import { formatFieldError } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { validateIngress, validateNewIngress } from "./validation.js";

const backend = { service: { name: "web", port: { number: 80 } } };
const onPath = (path: string, pathType: networkingv1.PathType = "Prefix"): networkingv1.IngressSpec => ({
  rules: [{ http: { paths: [{ path, pathType, backend }] } }],
});

it.each<[networkingv1.IngressSpec, string[]]>([
  [{ defaultBackend: backend }, []],
  [onPath("/a/b"), []],
  [{}, ["spec: Invalid value: null: either `defaultBackend` or `rules` must be specified"]],
  [{ defaultBackend: {} }, ['spec.defaultBackend: Invalid value: "": resource or service backend is required']],
  [{ defaultBackend: { service: { name: "1web" } } }, ["spec.defaultBackend: Required value: port name or number is required"]],
  [
    { defaultBackend: { service: { name: "web", port: { number: 70_000 } } } },
    ["spec.defaultBackend.service.port.number: Invalid value: 70000: must be between 1 and 65535, inclusive"],
  ],
  [{ ...onPath("/"), tls: [{ hosts: ["*.example.com"], secretName: "a" }] }, []],
  [
    { rules: [{ host: "10.0.0.1" }], tls: [{ secretName: "a" }] },
    ['spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address'],
  ],
  [
    onPath("a", "" as "Exact"),
    ['spec.rules[0].http.paths[0].pathType: Unsupported value: "": supported values: "Exact", "ImplementationSpecific", "Prefix"'],
  ],
  [onPath("/a/../b"), [`spec.rules[0].http.paths[0].path: Invalid value: "/a/../b": must not contain '/../'`]],
  [onPath("/a/.."), [`spec.rules[0].http.paths[0].path: Invalid value: "/a/..": cannot end with '/..'`]],
  [onPath("^x", "ImplementationSpecific"), ['spec.rules[0].http.paths[0].path: Invalid value: "^x": must be an absolute path']],
])("judges %j", (spec, messages) => {
  expect(validateIngress({ spec }).map(formatFieldError)).toEqual(messages);
});

it("wants one class, however it is named", () => {
  const metadata = { annotations: { "kubernetes.io/ingress.class": "a" } };
  expect(validateNewIngress({ metadata, spec: { defaultBackend: backend, ingressClassName: "a" } })).toEqual([]);
  expect(validateNewIngress({ metadata, spec: { defaultBackend: backend, ingressClassName: "b" } })).toHaveLength(1);
});
