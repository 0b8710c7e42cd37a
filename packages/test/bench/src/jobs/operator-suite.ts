// An operator and its e2e suite, in the usual shape: deploy it, try each case in a namespace of its own, and undeploy it.
import { mkdirSync, writeFileSync } from "node:fs";
import { documents, sleeper } from "./inputs.js";

const [group, namespace, name] = ["bench.example", "operator-system", "operator"];

/** Keeps a Deployment for each Cache, and reports its ready replicas. */
const program = `
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
const authorization = "Bearer " + readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");
const call = (path, { type, body } = {}) =>
  fetch("https://kubernetes.default.svc/apis/" + path, { method: type ? "PATCH" : "GET", headers: { authorization, ...(type && { "content-type": type }) }, body: JSON.stringify(body) });
async function follow(path, onObject) {
  for await (const line of createInterface(Readable.fromWeb((await call(path + "?watch=true")).body))) {
    const { type, object } = JSON.parse(line);
    if (type !== "DELETED" && !object.metadata.deletionTimestamp) await (await onObject(object))?.arrayBuffer();
  }
  process.exit(1);
}
follow("${group}/v1/caches", ({ apiVersion, kind, metadata: { namespace, name, uid }, spec: { replicas } }) => {
  const template = { metadata: { labels: { name } }, spec: { containers: [${JSON.stringify(sleeper)}] } };
  const metadata = { name, ownerReferences: [{ apiVersion, kind, name, uid, blockOwnerDeletion: true }] };
  const body = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { replicas, selector: { matchLabels: { name } }, template } };
  return call("apps/v1/namespaces/" + namespace + "/deployments/" + name + "?fieldManager=operator", { type: "application/apply-patch+yaml", body });
});
follow("apps/v1/deployments", ({ metadata: { namespace, name, ownerReferences }, status }) => {
  const request = { type: "application/merge-patch+json", body: { status: { ready: status.readyReplicas ?? 0 } } };
  return ownerReferences && call("${group}/v1/namespaces/" + namespace + "/caches/" + name + "/status", request);
});
`;

function manifests(): object[] {
  const rbac = "rbac.authorization.k8s.io";
  const object = (apiVersion: string, kind: string, rest: object): object => ({ apiVersion, kind, metadata: { name, namespace }, ...rest });
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, subresources: { status: {} }, schema }];
  const container = {
    name,
    image: sleeper.image,
    command: ["node", "--input-type=module", "-e", `process.on("SIGTERM", process.exit);${program}`],
    env: [{ name: "NODE_EXTRA_CA_CERTS", value: "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt" }],
  };
  const template = { metadata: { labels: { name } }, spec: { serviceAccountName: name, containers: [container] } };
  return [
    object("v1", "Namespace", { metadata: { name: namespace } }),
    object("apiextensions.k8s.io/v1", "CustomResourceDefinition", {
      metadata: { name: `caches.${group}` },
      spec: { group, scope: "Namespaced", names: { plural: "caches", kind: "Cache" }, versions },
    }),
    object("v1", "ServiceAccount", {}),
    object(`${rbac}/v1`, "ClusterRole", { metadata: { name }, rules: [{ apiGroups: [group, "apps"], resources: ["*"], verbs: ["*"] }] }),
    object(`${rbac}/v1`, "ClusterRoleBinding", {
      metadata: { name },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    }),
    object("apps/v1", "Deployment", { spec: { selector: { matchLabels: { name } }, template } }),
  ];
}

/** Writes the files, and returns the suite's script. */
export function writeOperatorSuite(directory: string, cases: number): string {
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/operator.yaml`, documents(manifests()));
  const cache = { apiVersion: `${group}/v1`, kind: "Cache", metadata: { name: "cache" }, spec: { replicas: 1 } };
  writeFileSync(`${directory}/cache.yaml`, documents([cache]));
  const ready = (count: number): string => `kubectl -n $case wait cache/cache --for=jsonpath={.status.ready}=${count} --timeout=800s`;
  return `kubectl apply -f ${directory}/operator.yaml
    kubectl -n ${namespace} rollout status deployment/${name} --timeout=800s
    for case in $(seq -f case-%g ${cases}); do
      kubectl create namespace $case
      kubectl -n $case apply -f ${directory}/cache.yaml; ${ready(1)}
      kubectl -n $case patch cache/cache --type=merge -p '{"spec":{"replicas":3}}'; ${ready(3)}
      kubectl -n $case exec deployment/cache -- true
      kubectl delete namespace $case --timeout=800s
    done
    kubectl -n ${namespace} logs deployment/${name}
    kubectl delete -f ${directory}/operator.yaml --timeout=800s`;
}
