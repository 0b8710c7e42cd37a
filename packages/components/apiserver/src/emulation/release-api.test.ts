// What each release does with the same write. Most cases are also in the comparison with kube-apiserver 1.33, 1.34 and 1.36.
import { builtinResources, ruleGates } from "@lenj/api";
import {
  beforeCreate,
  beforeUpdate,
  initializeNewObject,
  type KubernetesObject,
  type RequestContext,
  type ResourceDeclaration,
  StatusError,
} from "@lenj/apimachinery";
import { createSchemaRegistry, decodeJSON, type StructSchema } from "@lenj/apimachinery/schema";
import { kubernetesRelease, kubernetesReleases, SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type Emulation, featureGates, isGateOn } from "@lenj/component-base/emulation";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { releaseDeclarations } from "./release-api.js";

const user = { name: "tester", uid: "", groups: [], extra: {} };
const context: RequestContext = { clock: new ManualClock(), random: new SeededRandom(1), user, namespace: "a", name: "", dryRun: false };

interface Write {
  readonly kind: string;
  readonly object: object;
  /** Makes it an update. Stored as it is, like the object of an earlier release. */
  readonly old?: object;
  readonly subresource?: string;
}

/** The stored object and the warnings as text, or the error. */
function write({ kind, object, old, subresource }: Write, emulation: Emulation): string {
  const base = builtinResources.filter(({ gvk, storage }) => gvk.kind === kind && storage?.conversion === undefined);
  const table = loadSchemaTable(emulation.release);
  const [declaration] = releaseDeclarations(base, table, emulation) as [ResourceDeclaration];
  const schema = createSchemaRegistry(table).kind(declaration.gvk) as StructSchema;
  const decode = (given: object): KubernetesObject => {
    const made = decodeJSON(schema, JSON.stringify({ metadata: { name: "a" }, ...given }), {}).object as KubernetesObject;
    if (old !== undefined) Object.assign(made.metadata as object, { uid: "u", resourceVersion: "1" });
    if (declaration.scope === "Namespaced") Object.assign(made.metadata as object, { namespace: "a" });
    declaration.defaults(made);
    return made;
  };
  const made = decode(object);
  const strategy = declaration.subresources.find(({ name }) => name === subresource)?.strategy ?? declaration.strategy;
  try {
    if (old !== undefined) return JSON.stringify([beforeUpdate(declaration, strategy, { object: made, old: decode(old), context }), made]);
    initializeNewObject(made, context);
    return JSON.stringify([beforeCreate(declaration, made, context), made]);
  } catch (error) {
    if (error instanceof StatusError) return `rejected: ${error.message}`;
    throw error;
  }
}

const app = { name: "app", image: "web:1" };
const podSpec = (container: object, spec: object = {}): object => ({ containers: [{ ...app, ...container }], ...spec });
const pod = (container: object, spec: object = {}): Write => ({ kind: "Pod", object: { spec: podSpec(container, spec) } });
const resize = (from: Write, to: Write): Write => ({ ...to, old: from.object, subresource: "resize" });
const service = (spec: object, name = "a"): Write => ({
  kind: "Service",
  object: { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } },
});
const selector = { matchLabels: { a: "b" } };
const template = (spec: object): object => ({ metadata: { labels: selector.matchLabels }, spec });
const statefulSet = (spec: object): Write => ({
  kind: "StatefulSet",
  object: { spec: { selector, template: template(podSpec({})), ...spec } },
});
const autoscaler = (spec: object): Write => ({
  kind: "HorizontalPodAutoscaler",
  object: { spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "a" }, maxReplicas: 2, ...spec } },
});
const ipBlock = (cidr: string, except?: string[]): Write => ({
  kind: "NetworkPolicy",
  object: { spec: { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr, except } }] }] } },
});
const job = (container: object, spec: object, status: object): object => ({
  spec: { suspend: true, manualSelector: true, selector, template: template(podSpec(container, { restartPolicy: "Never", ...spec })) },
  status,
});
const hasRun = { startTime: "2026-01-01T00:00:00Z", conditions: [{ type: "Suspended", status: "True" }] };
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const foreign = { ...claim, dataSourceRef: { kind: "PersistentVolumeClaim", name: "b", namespace: "other" } };
const memory = (limit: string): object => ({ resources: { limits: { memory: limit } } });
const initContainer = (fields: object): Write => pod({}, { initContainers: [{ ...app, name: "init", ...fields }] });
const rules = (action: string): object => ({ restartPolicyRules: [{ action, exitCodes: { operator: "In", values: [1] } }] });
const stopping = (stopSignal: string): Write => pod({ lifecycle: { stopSignal } }, { os: { name: "linux" } });
const csiNode = (count: number): object => ({ spec: { drivers: [{ name: "d", nodeID: "n", allocatable: { count } }] } });
const projected = (source: object): Write => pod({}, { volumes: [{ name: "v", projected: { sources: [source] } }] });
const certificate = { signerName: "example.com/a", keyType: "ED25519", keyPath: "key" };
const external = { type: "External", external: { metric: { name: "m" }, target: { type: "Value", value: "1" } } };
const spread = { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule", labelSelector: {}, matchLabelKeys: ["a"] };
const imageVolume = { volumes: [{ name: "tool", image: { reference: "tool:1" } }] };
const staticName = { kind: "ValidatingWebhookConfiguration", object: { metadata: { name: "a.static.k8s.io" } } };

// One letter for each release. r: rejected; y: accepted, and the object or a warning has the text; n: accepted without it.
it.each<[expected: string, what: string, Write, text: string]>([
  ["nnnnn", "a stop signal", stopping("SIGUSR1"), "lifecycle"],
  ["yyyyy", "a stop signal that is stored", { ...stopping("SIGUSR1"), old: stopping("SIGUSR1").object }, "SIGUSR1"],
  ["nnyyy", "an image volume and its mount", pod({ volumeMounts: [{ name: "tool", mountPath: "/t" }] }, imageVolume), "tool"],
  ["rnyyy", "a container's restart policy", pod({ restartPolicy: "Never" }), "Never"],
  ["rnrrr", "an unknown restart policy of an init container", initContainer({ restartPolicy: "Other" }), "Other"],
  ["rnryy", "a rule that restarts all", pod({ restartPolicy: "Never", ...rules("RestartAllContainers") }), "RestartAll"],
  ["yyyyy", "a sidecar", initContainer({ restartPolicy: "Always" }), '"name":"init"'],
  ["rrrry", "SELinux labels by mount option", pod({}, { securityContext: { seLinuxChangePolicy: "MountOption" } }), "MountOption"],
  ["ynnnn", "AppArmor's annotation", pod({ securityContext: { appArmorProfile: { type: "RuntimeDefault" } } }), "runtime/default"],
  ["nnnny", "a pod certificate", projected({ podCertificate: certificate }), "ED25519"],
  ["nnnnr", "a pod certificate without a file", projected({ podCertificate: { ...certificate, keyPath: "" } }), "ED25519"],
  [
    "nyyyy",
    "label keys in a spread selector",
    {
      kind: "Pod",
      object: { ...template(podSpec({}, { topologySpreadConstraints: [spread] })), metadata: { name: "a", labels: { a: "b" } } },
    },
    "matchExpressions",
  ],
  [
    "nnnny",
    "a pod's limit from its containers",
    pod(memory("1Gi"), { resources: { requests: { memory: "2Gi" } } }),
    '"limits":{"memory":"2Gi"}',
  ],
  ["ryyyy", "a lower memory limit", resize(pod(memory("2Gi")), pod(memory("1Gi"))), "1Gi"],
  ["rrryy", "a resize of a pod with own resources", resize(pod({}, memory("1Gi")), pod({}, memory("2Gi"))), "2Gi"],
  ["rrryy", "a resize of an init container", resize(initContainer(memory("1Gi")), initContainer(memory("2Gi"))), "2Gi"],
  [
    "rrrrr",
    "the removal of all ephemeral containers",
    { ...pod({}), old: pod({}, { ephemeralContainers: [{ ...app, name: "debug" }] }).object, subresource: "ephemeralcontainers" },
    "",
  ],
  ["rrrrr", "a resize on Windows", resize(pod(memory("1Gi"), { os: { name: "windows" } }), pod(memory("2Gi"))), ""],
  ["rrryy", "a Service name with a leading digit", service({}, "1web"), "1web"],
  [
    "rrryy",
    "such a name in an Ingress",
    { kind: "Ingress", object: { spec: { defaultBackend: { service: { name: "1web", port: { number: 80 } } } } } },
    "1web",
  ],
  ["ryyyy", "PreferSameNode", service({ trafficDistribution: "PreferSameNode" }), "PreferSameNode"],
  ["nnyyy", "the warning about PreferClose", service({ trafficDistribution: "PreferClose" }), "deprecated"],
  ["nnnyy", "the warning about external IPs", service({ externalIPs: ["192.0.2.1"] }), "deprecated"],
  ["yyyrr", "leading zeros", service({ externalIPs: ["192.000.2.1"] }), "will be considered invalid"],
  ["rrrrr", "a loopback address with leading zeros", service({ externalIPs: ["127.000.0.1"] }), ""],
  ["yyyrr", "host bits", ipBlock("192.0.2.1/24"), 'should be \\"192.0.2.0/24\\" or \\"192.0.2.1/32\\"'],
  ["rrrrr", "an exception outside such a CIDR", ipBlock("192.000.2.0/24", ["192.0.3.0/25"]), ""],
  ["nnnny", "maxUnavailable", statefulSet({ updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } }), '"maxUnavailable":2'],
  ["nnnny", "its default", statefulSet({}), '"maxUnavailable":1'],
  ["yrrrr", "an invalid template of a StatefulSet", statefulSet({ template: template(podSpec({ name: "Not valid" })) }), "Not valid"],
  ["nnnnn", "a data source in another namespace", { kind: "PersistentVolumeClaim", object: { spec: foreign } }, "dataSource"],
  ["yyyyy", "the same in a template", statefulSet({ volumeClaimTemplates: [{ metadata: { name: "v" }, spec: foreign }] }), "other"],
  ["rrryy", "a suspended Job's resources", { kind: "Job", old: job({}, {}, {}), object: job(memory("1Gi"), {}, {}) }, "1Gi"],
  ["yyyyy", "its node selector", { kind: "Job", old: job({}, {}, {}), object: job({}, { nodeSelector: { k: "v" } }, {}) }, "nodeSelector"],
  [
    "rrryy",
    "the same after a run",
    { kind: "Job", old: job({}, {}, hasRun), object: job({}, { nodeSelector: { k: "v" } }, {}) },
    "nodeSelector",
  ],
  ["rrrry", "scaling to zero", autoscaler({ minReplicas: 0, metrics: [external] }), '"minReplicas":0'],
  ["nnnny", "an autoscaler's generation", autoscaler({}), "generation"],
  ["yrrrr", "a target without a group", autoscaler({ scaleTargetRef: { kind: "Deployment", name: "a" } }), "Deployment"],
  ["rryyy", "a CSINode's new limit", { kind: "CSINode", old: csiNode(1), object: csiNode(2) }, '"count":2'],
  ["nnnyr", "a static admission name", staticName, "reserved"],
])("%s: %s", (expected, _what, request, text) => {
  const results = kubernetesReleases.map((release) => write(request, { release, gates: {} }));
  const letters = results.map((result) => (result.startsWith("rejected") ? "r" : result.includes(text) ? "y" : "n")).join("");
  expect({ letters, results }).toMatchObject({ letters: expected });
});

it.each<[string, Emulation["gates"], Write, string]>([
  ["1.36", { ContainerStopSignals: true }, stopping("SIGRTMIN+3"), '"stopSignal":"SIGRTMIN+3"'],
  ["1.36", { ContainerStopSignals: true }, stopping("SIGNONE"), 'Unsupported value: "SIGNONE"'],
  ["1.36", { RelaxedServiceNameValidation: false }, service({}, "1web"), "a DNS-1035 label"],
  ["1.34", { RelaxedServiceNameValidation: true }, service({}, "1web"), '"name":"1web"'],
  ["1.34", { StrictIPCIDRValidation: true }, ipBlock("192.0.2.1/24"), "must not have bits set"],
  ["1.35", {}, initContainer({ restartPolicy: "Always", ...rules("Restart") }), "restartPolicyRules are not allowed"],
])("follows the gates in %s: %j", (release, gates, request, text) => {
  expect(write(request, { release, gates })).toContain(text);
});

it("has the default release's state for each gate that a rule reads", () => {
  const gates = Object.keys(ruleGates).filter((gate) => featureGates().has(gate));
  expect(Object.fromEntries(gates.map((gate) => [gate, isGateOn(gate, { release: kubernetesRelease, gates: {} })]))).toEqual(ruleGates);
});
