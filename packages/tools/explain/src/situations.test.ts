// Broken situations in which `lenj why` and `lenj place` must name the cause, and never report that all is well.
import { SeededRandom } from "@lenj/base";
import type { LabStatus } from "@lenj/lab";
import { formatCause, outputSourcesOf } from "./cause.js";
import { explain } from "./index.js";
import { findLine } from "./log-line.js";
import { placeAll } from "./place.js";
import { withPodsToCome } from "./pods-to-come.js";
import { readSnapshot } from "./snapshot.js";
import { ClusterView } from "./view.js";

const object = (apiVersion: string, kind: string, metadata: string, rest = ""): string =>
  `---\napiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { ${metadata} }\n${rest}\n`;
const isReady = 'conditions: [{ type: Ready, status: "True" }]';
const nodes =
  object("v1", "Node", "name: real, uid: real", `status: { allocatable: { pods: "10" }, ${isReady} }`) +
  object("v1", "Node", 'name: fake, labels: { lenj.dev/fake: "true" }', `status: { ${isReady} }`);
const pod = ({ container = "", spec = "", status = isReady, node = "real", metadata = "" } = {}): string =>
  object(
    ...["v1", "Pod", `name: web, uid: p, labels: { app: web }, ${metadata}`],
    `spec: { nodeName: ${node}, containers: [{ name: main, image: "web:1", ${container} }], ${spec} }\nstatus: { phase: Running, ${status} }`,
  );
const serving = pod({ container: "ports: [{ name: http, containerPort: 8080 }]" });
const service = (targetPort: string | number): string =>
  object("v1", "Service", "name: web, uid: s", `spec: { selector: { app: web }, ports: [{ port: 80, targetPort: ${targetPort} }] }`);
const workload = (apiVersion: string, kind: string, spec = "", podSpec = ""): string =>
  object(
    ...[apiVersion, kind, "name: web"],
    `spec: { selector: { matchLabels: { app: web } }, template: { spec: { containers: [{ name: main }], ${podSpec} } }, ${spec} }`,
  );
const viewOf = (text: string, onIgnored?: (what: string) => void): ClusterView =>
  readSnapshot([{ name: "x.yaml", text: nodes + text }], onIgnored);
const why = (about: string, text: string, lab?: LabStatus): string =>
  formatCause(explain(about, "default", new ClusterView(viewOf(text).objects, lab)), () => "a line");
const poweredOff: LabStatus = {
  id: "",
  phase: "ready",
  processes: [],
  apiAnswers: true,
  cuts: [],
  links: [],
  nodes: [{ name: "real", power: "off", ready: true, address: "" }],
};

describe("lenj why", () => {
  it.each([
    ["a rollback", "", "bad", "", true],
    ["the strategy OnDelete", "podManagementPolicy: Parallel, updateStrategy: { type: OnDelete }", "bad", "", true],
    ["a pod of the current template", "", "good", "", false],
    ["a ready pod", "", "bad", isReady, false],
    ["parallel pod management", "podManagementPolicy: Parallel", "bad", "", false],
    ["a pod below the partition", "updateStrategy: { rollingUpdate: { partition: 1 } }", "old", "", false],
  ])("decides whether a StatefulSet's pod must be deleted: %s", (_, spec, revision, status, expected) => {
    const set = workload("apps/v1", "StatefulSet", spec).replace("name: web", "name: web, uid: s");
    const owner = "ownerReferences: [{ apiVersion: apps/v1, kind: StatefulSet, name: web, uid: s, controller: true }]";
    const member = pod({ status, metadata: owner })
      .replace("name: web, uid: p", "name: web-0, uid: p")
      .replace("app: web", `app: web, controller-revision-hash: ${revision}`);
    const text = why("sts/web", `${set}status: { replicas: 1, currentRevision: old, updateRevision: good }\n${member}`);
    expect(text.includes("kubectl delete pod web-0 -n default")).toBe(expected);
  });

  it("names missing cgroups for an autoscaler", () => {
    const spec = "scaleTargetRef: { kind: Deployment, name: web }, maxReplicas: 2, metrics: [{ type: Resource, resource: { name: cpu } }]";
    const autoscaler = object("autoscaling/v2", "HorizontalPodAutoscaler", "name: web", `spec: { ${spec} }`);
    const lacking = object("v1", "Node", "name: real", 'status: { conditions: [{ type: ResourceLimitsAvailable, status: "False" }] }');
    expect(why("hpa/web", autoscaler + lacking)).toContain("cannot be measured on real, where no cgroup is writable");
    expect(why("hpa/web", autoscaler)).not.toContain("cgroup");
  });

  it("names a closed readiness gate", () => {
    expect(why("pod/web", pod({ spec: "readinessGates: [{ conditionType: example.com/lb }]", status: "" }))).toContain(
      "the readiness gate example.com/lb is closed: no controller has set that condition",
    );
  });

  it("leaves out warnings from before the containers started", () => {
    const warning = (reason: string, second: number): string =>
      object(
        "v1",
        "Event",
        `name: e${second}`,
        `type: Warning\nreason: ${reason}\ninvolvedObject: { uid: p }\nlastTimestamp: "2026-01-01T00:00:0${second}Z"`,
      );
    const status = 'containerStatuses: [{ name: main, state: { running: { startedAt: "2026-01-01T00:00:05Z" } } }]';
    const text = why("pod/web", pod({ status }) + warning("NetworkNotReady", 1) + warning("Unhealthy", 9));
    expect(text.match(/NetworkNotReady|Unhealthy/g)).toEqual(["Unhealthy"]);
  });

  describe("a restarted container", () => {
    const at = (second: number): string => `"2026-01-01T00:00:${second}Z"`;
    const warning = (reason: string, second: number, fieldPath = ""): string =>
      object(
        "v1",
        "Event",
        `name: e${second}`,
        `type: Warning\nreason: ${reason}\ninvolvedObject: { uid: p, fieldPath: "${fieldPath}" }\nlastTimestamp: ${at(second)}`,
      );
    const own = "spec.containers{main}";
    const events =
      warning("Liveness", 12, own) + warning("NetworkNotReady", 19) + warning("FailedMount", 25) + warning("Readiness", 50, own);
    const unreadySince = (second: number): string => {
      const instances = `lastState: { terminated: { exitCode: 137, startedAt: ${at(10)} } }, state: { running: { startedAt: ${at(20)} } }`;
      const conditions = `[{ type: ContainersReady, status: "False", lastTransitionTime: ${at(second)} }]`;
      const status = `conditions: ${conditions}, containerStatuses: [{ name: main, restartCount: 1, ${instances} }]`;
      return why("pod/web", pod({ container: "readinessProbe: {}", status }) + events);
    };
    const causes = /code 137|probe \w+|\w+(?=: )/g;

    it("is explained by its predecessor until it has been ready", () =>
      expect(unreadySince(15).match(causes)).toEqual(["probe has", "code 137", "Readiness", "FailedMount", "Liveness"]));

    it("is not explained by anything that ended before it was last ready", () =>
      expect(unreadySince(40).match(causes)).toEqual(["probe fails", "Readiness"]));
  });

  it("names a fault on a pod that still counts as ready, and a scheduler that is down", () => {
    const processes = [{ name: "scheduler-1", kind: "scheduler", state: "held" }];
    const lab = { ...poweredOff, nodes: [], processes, hardships: [["pod/default/web", "is paused"]] } as never;
    expect(why("service/web", serving + service(8080), lab)).toContain("pod/default/web is paused (an injected fault)");
    expect(why("pod/web", pod({ node: '""', status: "" }), lab)).toContain("scheduler-1 is down");
  });

  it("doubts a ready pod whose kubelet has warned since, and a Service whose proxy is down", () => {
    const status = 'conditions: [{ type: Ready, status: "True", lastTransitionTime: "2026-01-01T00:00:10Z" }]';
    const warning = (reason: string, second: number, fieldPath = ""): string =>
      object(
        "v1",
        "Event",
        `name: e${second}`,
        `type: Warning\nreason: ${reason}\ninvolvedObject: { uid: p, fieldPath: "${fieldPath}" }\nlastTimestamp: "2026-01-01T00:00:${second}Z"`,
      );
    const events = warning("FailedMount", 20) + warning("Unhealthy", 21, "spec.containers{main}");
    const lab = { ...poweredOff, nodes: [], processes: [{ name: "other/proxy", kind: "proxy", state: "held" }] } as never;
    const text = why("service/web", pod({ status }) + events + service(8080), lab);
    expect(text.match(/other\/proxy is down|reported ready|FailedMount|Unhealthy/g)).toEqual([
      "other/proxy is down",
      "reported ready",
      "FailedMount",
    ]);
  });

  it("leaves out the warnings about an earlier version of an Ingress", () => {
    const ingress = object("networking.k8s.io/v1", "Ingress", 'name: web, uid: i, managedFields: [{ time: "2026-01-01T00:00:20Z" }]');
    const warning = (message: string, second: number): string =>
      object(
        "v1",
        "Event",
        `name: e${second}`,
        `type: Warning\nmessage: ${message}\ninvolvedObject: { uid: i }\nlastTimestamp: "2026-01-01T00:00:${second}Z"`,
      );
    expect(why("ingress/web", ingress + warning("earlier", 10) + warning("current", 20)).match(/earlier|current/g)).toEqual(["current"]);
  });

  it.each(["pdb/web", "ns/default"])("names a failing reconcile of a kind without rules for %s", (about) => {
    const failure = { controller: "disruption", kind: "PodDisruptionBudget", object: "default/web", error: "refused" };
    const lab = { ...poweredOff, failingReconciles: [{ ...failure, failingForMs: 1, retryInMs: 0, isClusterFault: true }] } as never;
    const objects = object("policy/v1", "PodDisruptionBudget", "name: web") + object("v1", "Namespace", "name: default");
    expect(why(about, objects, lab)).toContain("the disruption controller has failed");
  });

  it("names a pull that has not finished", () => {
    const event = (reason: string): string =>
      object(
        "v1",
        "Event",
        `name: ${reason}`,
        `reason: ${reason}\ninvolvedObject: { uid: p, fieldPath: "spec.containers{main}" }\nlastTimestamp: "2026-01-01T00:00:01Z"`,
      );
    const pulling =
      pod({ status: 'containerStatuses: [{ name: main, image: "web:1", state: { waiting: { reason: ContainerCreating } } }]' }) +
      event("Pulling");
    expect(why("pod/web", pulling)).toContain("container main waits for the pull of web:1");
    expect(why("pod/web", pulling + event("Pulled"))).not.toContain("the pull");
  });

  it("names an OOM kill and the limit", () => {
    const status = "containerStatuses: [{ name: main, state: { terminated: { exitCode: 137, reason: OOMKilled } } }]";
    expect(why("pod/web", pod({ container: "resources: { limits: { memory: 32Mi } }", status }))).toContain(
      "it exited with code 137 (OOMKilled: its memory limit is 32Mi)",
    );
  });

  it("quotes the last output of a crashing init container, without its control characters", () => {
    const status =
      "initContainerStatuses: [{ name: init, state: { waiting: { reason: CrashLoopBackOff } }, lastState: { terminated: { exitCode: 1 } } }]";
    const cause = explain("pod/web", "default", viewOf(pod({ spec: "initContainers: [{ name: init }]", status })));
    const sources = outputSourcesOf(cause);
    expect(sources).toEqual([{ namespace: "default", pod: "web", container: "init", previous: false }]);
    expect(formatCause(cause, () => undefined, new Map(sources.map((source) => [source, ["no \x1b[2Jdatabase"]])))).toMatch(
      /- init container init waits: CrashLoopBackOff; it exited with code 1.*\n {4}\| no \ufffd\[2Jdatabase\n/,
    );
  });

  it("explains a container that keeps exiting with 0", () => {
    const status = "containerStatuses: [{ name: main, restartCount: 1, state: { terminated: { exitCode: 0 } } }]";
    expect(why("pod/web", pod({ spec: "restartPolicy: Always", status }))).toContain("has terminated; it exited with code 0");
  });

  it("gives a hint for ErrImageNeverPull", () => {
    const status = "containerStatuses: [{ name: main, state: { waiting: { reason: ErrImageNeverPull } } }]";
    expect(why("pod/web", pod({ status }))).toContain("the node lacks web:1: load it under exactly that name with `lenj image load");
  });

  it("says that nothing runs on a fake node, also of a Deployment and a Service that look healthy", () => {
    const owner = (uid: string): string => `ownerReferences: [{ uid: ${uid}, controller: true }]`;
    const text =
      pod({ node: "fake", metadata: owner("r") }) +
      object("apps/v1", "ReplicaSet", `name: web, uid: r, ${owner("d")}`) +
      object("apps/v1", "Deployment", "name: web, uid: d", "status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 }");
    for (const about of ["pod/web", "deployment/web", "service/web", "node/fake"])
      expect(why(about, text + service(80))).toContain("fake node");
    expect(why("pod/web", text)).not.toContain("runs on");
  });

  it("does not believe a Ready status from a node that is powered off", () => {
    for (const about of ["pod/web", "service/web", "node/real"])
      expect(why(about, serving + service(8080), poweredOff)).toContain("real is powered off");
  });

  it("names the label that no node has for a DaemonSet", () => {
    expect(why("ds/web", workload("apps/v1", "DaemonSet", "", "nodeSelector: { disk: ssd }"))).toBe(
      "daemonset web has 0 of 0 pods, 0 ready\n  - no node has the label disk=ssd of its nodeSelector\n",
    );
  });

  it("names a targetPort that the pods do not declare", () => {
    expect(why("service/web", serving + service(9090))).toContain(
      "targetPort 9090/TCP, which is not among the ports that 1 of them declare: 8080/TCP",
    );
  });

  it("says of a sound Service what it did not check, and quotes no log", () => {
    const slice = object("discovery.k8s.io/v1", "EndpointSlice", "name: a, labels: { kubernetes.io/service-name: web }", "endpoints: [{}]");
    expect(why("service/web", serving + service(8080) + slice)).toMatch(
      /^service web: 1 of 1 pods with app=web are ready\n {2}not checked: .*\n$/,
    );
  });

  it("notices ready pods that no EndpointSlice lists", () => {
    const slice = object("discovery.k8s.io/v1", "EndpointSlice", "name: a, labels: { kubernetes.io/service-name: web }", "endpoints: null");
    expect(why("service/web", serving + service(8080) + slice)).toContain("no EndpointSlice lists them as ready");
  });

  it.each([
    ["podSelector: {}", "denies all traffic"],
    ["ingress: [{ ports: [{ port: 80 }] }]", "denies all traffic"],
    ["ingress: [{ ports: [{ port: 8080, protocol: UDP }] }]", "denies all traffic"],
    ["ingress: [{ from: [{ podSelector: {} }], ports: [{ port: http }] }]", "allows only the listed peers"],
    ["ingress: [{ ports: [{ port: 8000, endPort: 9000 }] }]", undefined],
    ["ingress: [{}]", undefined],
    ["policyTypes: [Egress]", undefined],
    ["podSelector: { matchLabels: { app: other } }", undefined],
  ])("judges a Service behind the NetworkPolicy { %s }", (spec, verdict) => {
    const policy = object("networking.k8s.io/v1", "NetworkPolicy", "name: guard", `spec: { ${spec} }`);
    expect(/NetworkPolicy guard (.*) to port 8080\/TCP/.exec(why("service/web", serving + service("http") + policy))?.[1]).toBe(verdict);
  });

  it("names what holds a Terminating namespace", () => {
    const text =
      object("v1", "Namespace", 'name: old, deletionTimestamp: "2026-01-02T03:04:05Z"') +
      object("v1", "ConfigMap", "name: held, namespace: old, finalizers: [example.com/keep]");
    expect(why("ns/old", text)).toContain(
      "Terminating, since 2026-01-02T03:04:05Z\n  - configmaps/held waits for its finalizers: example.com/keep",
    );
  });

  it("names what is wrong with a node", () => {
    const conditions = '[{ type: Ready, status: Unknown, message: silent }, { type: DiskPressure, status: "True", message: full }]';
    const text = object("v1", "Node", "name: real", `spec: { unschedulable: true }\nstatus: { conditions: ${conditions} }`);
    expect(why("node/real", text)).toMatch(
      /not Ready.*\n {2}- Ready is Unknown: silent\n {2}- DiskPressure is True: full\n {2}- it is cordoned/,
    );
  });

  it("names everything that an Ingress lacks, and its warnings", () => {
    const path = (name: string, port: number): string =>
      `{ pathType: Prefix, backend: { service: { name: ${name}, port: { number: ${port} } } } }`;
    const rules = `[{ http: { paths: [${path("wep", 80)}, ${path("web", 81)}, ${path("web", 80)}] } }]`;
    const ingress = object(
      "networking.k8s.io/v1",
      "Ingress",
      "name: web, uid: i",
      `spec: { ingressClassName: kong, tls: [{ secretName: cert }], rules: ${rules} }`,
    );
    const warning = (name: string): string =>
      object("v1", "Event", `name: ${name}`, `involvedObject: { uid: i }\ntype: Warning\nreason: Unsupported\nmessage: annotation ${name}`);
    const text = why("ingress/web", ingress + service(80) + warning("one") + warning("two"));
    for (const cause of [
      ...["has no address", "there is no IngressClass kong", "its TLS Secret cert does not exist", "annotation one", "annotation two"],
      ...['Service wep does not exist. Did you mean "web"?', "Service web has no port 81; it has 80", "service web has no endpoints"],
    ])
      expect(text).toContain(cause);
  });

  it("quotes no log line about an earlier object of the same name", () => {
    const log = JSON.stringify({ time: "2026-01-01T00:00:00.500Z", message: "Bound pod", pod: "a/web" });
    const since = (time: string): string | undefined => findLine(log, { process: "", fields: { pod: ["a/web"] }, since: time });
    expect([since("2026-01-01T00:00:00Z"), since("2026-01-01T00:00:01Z")]).toEqual([expect.stringContaining("Bound pod"), undefined]);
  });
});

describe("lenj place", () => {
  const place = (text: string): string[] => placeAll(withPodsToCome(viewOf(text)), new SeededRandom(1)).map((cause) => cause.text);

  it.each([
    [workload("v1", "Deployment"), "Cannot read x.yaml:12: unknown kind Deployment in v1. Its apiVersion is apps/v1."],
    [workload("extensions/v1beta1", "Deployment"), "unknown kind Deployment in extensions/v1beta1"],
    [workload("apps/v1", "deployment"), 'unknown kind deployment in apps/v1. Did you mean "Deployment"?'],
    [object("v1", "POD", "name: a"), 'Did you mean "Pod"?'],
    [workload("apps/v1", "Deployment", "replicas: 2000000000"), "2000000000 pods to place; the limit is 20000"],
    [workload("apps/v1", "StatefulSet", "replicas: 2000000000"), "the limit is 20000"],
    [workload("batch/v1", "Job", "parallelism: 2000000000"), "the limit is 20000"],
    [workload("apps/v1", "Deployment", "replicas: -1"), "it requests -1 pods"],
    [serving + object("apps/v1", "Deployment", "name: other"), "Deployment default/other: spec.selector is required"],
    [object("batch/v1", "Job", "name: other"), "its pod template has no containers"],
  ])("refuses input %#", (text, problem) => {
    expect(() => place(text)).toThrow(problem);
  });

  it("reports the kinds and fields that it ignores", () => {
    const ignored: string[] = [];
    viewOf(workload("argoproj.io/v1alpha1", "Rollout") + workload("apps/v1", "Deployment", "replica: 5"), (what) => ignored.push(what));
    expect(ignored).toEqual(["the unknown kind Rollout in argoproj.io/v1alpha1", 'the unknown field "spec.replica" of Deployment web']);
  });

  it("reports pods that will not run although no scheduler refuses them", () => {
    expect(place(pod({ node: "typo" }) + workload("apps/v1", "DaemonSet", "", "nodeSelector: { disk: ssd }"))).toEqual([
      "pod default/web names the node typo, which is in no file",
      "daemonset default/web fits no node",
    ]);
  });
});
