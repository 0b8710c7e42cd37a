// What gives work to the controllers that no tenant's app does: a few objects each, and what has to come of them.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { admissionregistrationv1, corev1, discoveryv1, rbacv1, resourcev1, storagev1 } from "@lenj/proto/k8s";
import { isOver, isReady } from "../checkers/facts.js";
import { credentialScenarios, credentialsGround } from "./credential-scenarios.js";
import { folderClass, lostNodeTolerations } from "./manifests.js";
import {
  deviceResource,
  scenarioNamespace as namespace,
  ofPods,
  oneGibibyte,
  replicated,
  type Scenario,
  type Thing,
  thing,
  unless,
} from "./scenario.js";
import { storageGround, storageScenarios } from "./storage-scenarios.js";

const policies: GroupVersionResource = { group: "admissionregistration.k8s.io", version: "v1", resource: "validatingadmissionpolicies" };
const serviceCIDRs: GroupVersionResource = { group: "networking.k8s.io", version: "v1", resource: "servicecidrs" };

/** What scenarios share, and nobody takes away. */
export const sharedObjects: readonly Thing[] = [
  thing(resources.namespaces, { name: namespace }),
  thing(resources.namespaces, { name: "kube-public" }),
  thing(resources.configMaps, { namespace: "kube-public", name: "cluster-info" }, { data: { kubeconfig: "text" } }),
  ...credentialsGround,
  ...storageGround,
];

function token(id: string, more: Readonly<Record<string, string>>): Thing {
  const stringData = { "token-id": id, "token-secret": "0123456789abcdef", ...more };
  return thing(
    resources.secrets,
    { namespace: "kube-system", name: `bootstrap-token-${id}` },
    { type: "bootstrap.kubernetes.io/token", stringData },
  );
}

function isTrue(object: KubeObject | undefined, wanted: string): boolean {
  const { conditions = [] } = (object as corev1.Pod | undefined)?.status ?? {};
  return conditions.some(({ type, status }) => type === wanted && status === "True");
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  ...credentialScenarios,
  ...storageScenarios,

  "ephemeral volumes": {
    things: (id) => [
      replicated(id, 2, {
        volumes: [
          { name: "own", ephemeral: { volumeClaimTemplate: { spec: { ...oneGibibyte, storageClassName: folderClass } } } } as corev1.Volume,
        ],
      }),
    ],
    lacks: (id, ledger) =>
      ofPods(id, ledger, 2, (pods) => {
        const hasVolume = ({ metadata }: corev1.Pod): boolean =>
          ledger.get<corev1.PersistentVolumeClaim>(`PersistentVolumeClaim ${namespace}/${metadata?.name}-own`)?.status?.phase === "Bound";
        return unless(pods.every(hasVolume) && pods.every(isReady), "has a pod that is not ready with a volume of its own");
      }),
  },

  devices: {
    things: (id) => {
      const driver = `${id}.example.com`;
      const pool = { name: id, generation: 1, resourceSliceCount: 1 };
      const requests = [{ name: "card", exactly: { deviceClassName: id } }];
      return [
        thing(
          deviceResource("deviceclasses"),
          { name: id },
          { spec: { selectors: [{ cel: { expression: `device.driver == "${driver}"` } }] } },
        ),
        thing(resources.resourceSlices, { name: id }, { spec: { driver, pool, allNodes: true, devices: [{ name: "a" }, { name: "b" }] } }),
        thing(deviceResource("resourceclaimtemplates"), { namespace, name: id }, { spec: { spec: { devices: { requests } } } }),
        replicated(id, 2, { resourceClaims: [{ name: "card", resourceClaimTemplateName: id }] }),
      ];
    },
    lacks: (id, ledger) =>
      ofPods(id, ledger, 2, (pods) => {
        const given = pods.flatMap(({ metadata, status }) => {
          const claim = ledger.get<resourcev1.ResourceClaim>(
            `ResourceClaim ${namespace}/${status?.resourceClaimStatuses?.[0]?.resourceClaimName}`,
          );
          const isOwn = claim?.status?.reservedFor?.some(({ uid }) => uid === metadata?.uid) === true;
          return isOwn ? (claim?.status?.allocation?.devices?.results ?? []).map(({ device }) => device) : [];
        });
        return unless(String(given.sort()) === "a,b", `has given its pods the devices ${String(given)}`);
      }),
  },

  "tainted device": {
    things: (id) => {
      const driver = `${id}.example.com`;
      const pool = { name: id, generation: 1, resourceSliceCount: 1 };
      const taint = { key: "example.com/worn", effect: "NoExecute" };
      // Tolerated, so that the pod is placed; but only for a time that is over.
      const devices = [{ name: "a", taints: [{ ...taint, timeAdded: "2000-01-01T00:00:00Z" }] }];
      const exactly = { deviceClassName: id, tolerations: [{ ...taint, operator: "Exists", tolerationSeconds: 60 }] };
      const resourceClaims = [{ name: "card", resourceClaimName: id }];
      const spec = { containers: [{ name: "main", image: "scenario:1" }], tolerations: lostNodeTolerations, resourceClaims };
      return [
        thing(
          deviceResource("deviceclasses"),
          { name: id },
          { spec: { selectors: [{ cel: { expression: `device.driver == "${driver}"` } }] } },
        ),
        thing(resources.resourceSlices, { name: id }, { spec: { driver, pool, allNodes: true, devices } }),
        thing(deviceResource("resourceclaims"), { namespace, name: id }, { spec: { devices: { requests: [{ name: "card", exactly }] } } }),
        thing(resources.pods, { namespace, name: id }, { spec }),
      ];
    },
    lacks: (id, ledger) => {
      const pod = ledger.get<corev1.Pod>(`Pod ${namespace}/${id}`);
      return unless(pod === undefined || isOver(pod), "has not lost its pod");
    },
  },

  policy: {
    things: (id) => {
      const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE"] }];
      const validations = [{ expression: "has(object.data)" }, { expression: "object.replicas > 0" }];
      return [thing(policies, { name: id }, { spec: { matchConstraints: { resourceRules }, validations } })];
    },
    lacks: (id, ledger) => {
      const { status } = ledger.get<admissionregistrationv1.ValidatingAdmissionPolicy>(`ValidatingAdmissionPolicy ${id}`) ?? {};
      const warned = String((status?.typeChecking?.expressionWarnings ?? []).map(({ fieldRef }) => fieldRef));
      return unless(warned === "spec.validations[1].expression", `has warnings of [${warned}]`);
    },
  },

  attachment: {
    things: (id) => {
      const csi = { driver: `${id}.example.com`, volumeHandle: id };
      return [
        thing(resources.csiDrivers, { name: csi.driver }, { spec: { attachRequired: true } }),
        thing(
          resources.persistentVolumes,
          { name: id },
          { spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, storageClassName: id, csi } },
        ),
        thing(resources.persistentVolumeClaims, { namespace, name: id }, { spec: { ...oneGibibyte, storageClassName: id } }),
        replicated(id, 1, { volumes: [{ name: "disk", persistentVolumeClaim: { claimName: id } }] }),
      ];
    },
    lacks: (id, ledger) =>
      ofPods(id, ledger, 1, ([pod]) => {
        const nodes = ledger
          .list<storagev1.VolumeAttachment>("VolumeAttachment")
          .flatMap(({ spec }) => (spec?.source.persistentVolumeName === id ? [spec.nodeName] : []));
        return unless(String(nodes) === pod?.spec?.nodeName, `is attached to [${String(nodes)}], and its pod is on ${pod?.spec?.nodeName}`);
      }),
  },

  "load balancers": {
    things: (id) =>
      ["a", "b"].map((ending) =>
        thing(resources.services, { namespace, name: `${id}-${ending}` }, { spec: { type: "LoadBalancer", ports: [{ port: 80 }] } }),
      ),
    lacks: (id, ledger) => {
      const addresses = ["a", "b"].flatMap(
        (ending) =>
          ledger.get<corev1.Service>(`Service ${namespace}/${id}-${ending}`)?.status?.loadBalancer?.ingress?.map(({ ip }) => ip) ?? [],
      );
      return unless(addresses.length === 2 && addresses[0] !== addresses[1], `has the addresses [${String(addresses)}]`);
    },
  },

  mirroring: {
    things: (id) => [
      thing(resources.services, { namespace, name: id }, { spec: { ports: [{ port: 80 }] } }),
      thing(resources.endpoints, { namespace, name: id }, { subsets: [{ addresses: [{ ip: "192.0.2.1" }], ports: [{ port: 80 }] }] }),
    ],
    lacks: (id, ledger) => {
      const addresses = ledger
        .list<discoveryv1.EndpointSlice>("EndpointSlice")
        .filter(({ metadata }) => metadata?.labels?.["kubernetes.io/service-name"] === id)
        .flatMap(({ endpoints }) => (endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []));
      return unless(String(addresses) === "192.0.2.1", `leads to [${String(addresses)}]`);
    },
  },

  namespace: {
    things: (id) => [thing(resources.namespaces, { name: id }), thing(resources.configMaps, { namespace: id, name: "content" })],
    removes: 1,
    lacks: (id, ledger) => unless(ledger.get(`ServiceAccount ${id}/default`) !== undefined, "has no default service account"),
  },

  aggregation: {
    things: (id) => [
      thing(resources.clusterRoles, { name: id }, { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: id } }] } }),
      thing(
        resources.clusterRoles,
        { name: `${id}-part`, labels: { part: id } },
        { rules: [{ apiGroups: [""], resources: ["pods"], verbs: ["get"] }] },
      ),
    ],
    lacks: (id, ledger) =>
      unless(ledger.get<rbacv1.ClusterRole>(`ClusterRole ${id}`)?.rules?.length === 1, "has not the one rule of its part"),
  },

  "signing token": {
    things: (id) => [token(id, { "usage-bootstrap-signing": "true" })],
    lacks: (id, ledger) =>
      unless(
        ledger.get<corev1.ConfigMap>("ConfigMap kube-public/cluster-info")?.data?.[`jws-kubeconfig-${id}`] !== undefined,
        "has signed nothing",
      ),
  },

  "expired token": {
    things: (id) => [token(id, { expiration: "2000-01-01T00:00:00Z" })],
    lacks: (id, ledger) => unless(ledger.get(`Secret kube-system/bootstrap-token-${id}`) === undefined, "is still there"),
  },

  "service range": {
    things: (id, number) => [thing(serviceCIDRs, { name: id }, { spec: { cidrs: [`10.96.${number % 256}.0/24`] } })],
    lacks: (id, ledger) => unless(isTrue(ledger.get(`ServiceCIDR ${id}`), "Ready"), "is not ready"),
  },

  migration: {
    things: (id) => [
      thing(resources.storageVersionMigrations, { name: id }, { spec: { resource: { group: "", resource: "configmaps" } } }),
    ],
    lacks: (id, ledger) => unless(isTrue(ledger.get(`StorageVersionMigration ${id}`), "Succeeded"), "has not succeeded"),
  },
};
