// Scenarios for the controllers of nodes, Services, credentials and policies.

import { formatTime } from "@lenj/apimachinery";
import { resources, type ServedResource } from "@lenj/client";
import { createServiceAccountKey } from "@lenj/component-base/pki";
import {
  all,
  base64,
  define,
  inDefault,
  longAgo,
  node,
  patch,
  pem,
  pod,
  ready,
  remove,
  type Scenario,
  type Step,
  seed,
} from "./scenario.js";

const { pods, nodes, services, secrets, configMaps, endpoints, clusterRoles, certificateSigningRequests: requests } = resources;
const web = "default/web";
const labels = { app: "web" };
const serviceCIDRs = { group: "networking.k8s.io", version: "v1", resource: "servicecidrs" };
const policies = { group: "admissionregistration.k8s.io", version: "v1", resource: "validatingadmissionpolicies" };
const shirts: ServedResource = {
  group: "example.com",
  version: "v1",
  resource: "shirts",
  kind: "Shirt",
  namespaced: true,
  verbs: ["list", "patch", "update"],
  subresources: [],
};

/** The same change again is the later one. */
const twice = (step: Step, more: Partial<Scenario> = {}): Scenario => ({ steps: [step], later: step, ...more });
const recreate = (resource: Parameters<typeof remove>[0], name: string, step: Step): Scenario => ({
  steps: [step],
  later: all(remove(resource, name), step),
});

const namespace = seed(resources.namespaces, { name: "shop" }, { status: { phase: "Active" } });
const account = seed(resources.serviceAccounts, inDefault("robot", { uid: "robot" }), { secrets: [{ name: "token" }] });
const accountToken = (metadata: object = {}): Step =>
  seed(
    secrets,
    inDefault("token", {
      annotations: { "kubernetes.io/service-account.name": "robot", "kubernetes.io/service-account.uid": "robot" },
      ...metadata,
    }),
    { type: "kubernetes.io/service-account-token" },
  );
const bootstrapToken = (expiration: string): Step =>
  seed(
    secrets,
    { namespace: "kube-system", name: "bootstrap-token-abcdef" },
    {
      type: "bootstrap.kubernetes.io/token",
      data: {
        "token-id": base64("abcdef"),
        "token-secret": base64("0123456789abcdef"),
        "usage-bootstrap-signing": base64("true"),
        expiration: base64(expiration),
      },
    },
  );
const request = (metadata: object, status: object = {}): Step =>
  seed(
    requests,
    { name: "kubelet", ...metadata },
    {
      spec: {
        request: base64(pem("CERTIFICATE REQUEST")),
        signerName: "kubernetes.io/kube-apiserver-client-kubelet",
        usages: ["client auth", "digital signature"],
        username: "admin",
        groups: ["system:masters"],
      },
      status,
    },
  );
const service = (spec: object): Step => seed(services, inDefault("web", { uid: "web" }), { spec: { ports: [{ port: 80 }], ...spec } });
const backend = (name: string, ip: string): Step => pod(name, { labels }, { nodeName: "n1" }, { podIP: ip, podIPs: [{ ip }] });
const selecting = service({ selector: labels, ipFamilies: ["IPv4"] });
const subsets = (ip: string): object => ({ subsets: [{ addresses: [{ ip }], ports: [{ port: 80 }] }] });
const part = (verb: string): Step =>
  seed(clusterRoles, { name: verb, labels }, { rules: [{ apiGroups: [""], resources: ["pods"], verbs: [verb] }] });
const range = seed(serviceCIDRs, { name: "more" }, { spec: { cidrs: ["10.97.0.0/24"] } });
const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE"] }];
const migration = seed(
  resources.storageVersionMigrations,
  { name: "shirts" },
  { spec: { resource: { group: "example.com", resource: "shirts" } } },
);
const heartbeat =
  (name: string): Step =>
  (server) =>
    patch(nodes, name, {
      status: {
        conditions: [{ type: "Ready", status: "True", lastHeartbeatTime: formatTime(server.clock.wallMs()) }],
      },
    })(server);

export const clusterScenarios: Readonly<Record<string, Scenario>> = {
  serviceaccount: { steps: [namespace], later: remove(resources.serviceAccounts, "shop/default") },
  "root-ca-cert-publisher": {
    config: { rootCA: "CERTIFICATE" },
    steps: [namespace, patch(configMaps, "shop/kube-root-ca.crt", { data: { "ca.crt": "another" } })],
    later: remove(configMaps, "shop/kube-root-ca.crt"),
  },
  "serviceaccount-token": {
    config: { serviceAccountPrivateKey: createServiceAccountKey().privateKey },
    steps: [all(account, accountToken()), remove(resources.serviceAccounts, "default/robot")],
    later: all(account, accountToken()),
  },
  "legacy-service-account-token-cleaner": {
    steps: [
      all(
        seed(
          configMaps,
          { namespace: "kube-system", name: "kube-apiserver-legacy-service-account-token-tracking" },
          { data: { since: "2020-01-01" } },
        ),
        account,
        accountToken({ creationTimestamp: longAgo }),
      ),
      patch(secrets, "default/token", { metadata: { labels: { "kubernetes.io/legacy-token-invalid-since": "2020-01-01" } } }),
    ],
    later: accountToken({ creationTimestamp: longAgo }),
  },
  bootstrapsigner: {
    steps: [
      all(
        bootstrapToken("2100-01-01T00:00:00Z"),
        seed(configMaps, { namespace: "kube-public", name: "cluster-info" }, { data: { kubeconfig: "text" } }),
      ),
    ],
    later: remove(secrets, "kube-system/bootstrap-token-abcdef"),
  },
  tokencleaner: twice(bootstrapToken(longAgo)),
  csrapproving: recreate(requests, "kubelet", request({})),
  csrsigning: recreate(requests, "kubelet", request({}, { conditions: [{ type: "Approved", status: "True" }] })),
  csrcleaner: twice(request({ creationTimestamp: longAgo })),
  "clusterrole-aggregation": {
    steps: [
      all(part("get"), seed(clusterRoles, { name: "whole" }, { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] } })),
    ],
    later: part("list"),
  },
  "validatingadmissionpolicy-status-controller": {
    steps: [seed(policies, { name: "policy" }, { spec: { matchConstraints: { resourceRules }, validations: [{ expression: "true" }] } })],
    later: patch(policies, "policy", { spec: { validations: [{ expression: "object.replicas > 0" }] } }),
  },
  svm: {
    givesUpAfter: "api-error 403",
    discover: () => ({ resources: [shirts], stale: [] }),
    steps: [
      define(shirts, "Shirt", "Namespaced"),
      all((server) => server.create(shirts, { apiVersion: "example.com/v1", kind: "Shirt", metadata: inDefault("red") }), migration),
    ],
    later: all(remove(resources.storageVersionMigrations, "shirts"), migration),
  },
  nodeipam: { ...recreate(nodes, "n1", node("n1")), config: { clusterCIDRs: ["10.244.0.0/24"] } },
  ttl: recreate(nodes, "n1", node("n1")),
  nodelifecycle: {
    others: heartbeat("healthy"),
    stepMs: 180_000,
    steps: [all(node("healthy"), node("n1"), pod("web", {}, { nodeName: "n1" }))],
    later: all(remove(nodes, "n1"), node("n1", { status: ready("False") })),
  },
  "taint-eviction-controller": {
    steps: [all(node("n1", { spec: { taints: [{ key: "broken", effect: "NoExecute" }] } }), pod("web", {}, { nodeName: "n1" }))],
    later: all(remove(pods, web), pod("web", {}, { nodeName: "n1" })),
  },
  podgc: twice(pod("web", {}, { nodeName: "gone" }), { stepMs: 180_000 }),
  endpoint: {
    // One change in each step: the trigger time depends on which changes are written together.
    steps: [selecting, backend("a", "10.244.0.2"), backend("b", "10.244.0.3"), remove(services, web)],
    later: selecting,
  },
  endpointslice: {
    config: { maxEndpointsPerSlice: 2 },
    steps: [
      all(node("n1"), backend("a", "10.244.0.2"), selecting),
      backend("b", "10.244.0.3"),
      backend("c", "10.244.0.4"),
      remove(pods, "default/c"),
    ],
    later: remove(pods, "default/b"),
  },
  endpointslicemirroring: {
    steps: [
      all(service({}), seed(endpoints, inDefault("web"), subsets("192.0.2.1"))),
      patch(endpoints, web, subsets("192.0.2.2")),
      remove(endpoints, web),
    ],
    later: seed(endpoints, inDefault("web"), subsets("192.0.2.3")),
  },
  service: {
    config: { loadBalancerRange: "10.200.64.0/24" },
    steps: [
      (server) => server.create(services, { metadata: inDefault("web"), spec: { type: "LoadBalancer", ports: [{ port: 80 }] } } as object),
      patch(services, web, { spec: { type: "NodePort" } }),
    ],
    later: patch(services, web, { spec: { type: "LoadBalancer" } }),
  },
  "service-cidr-controller": { steps: [range, remove(serviceCIDRs, "more")], later: range },
};
