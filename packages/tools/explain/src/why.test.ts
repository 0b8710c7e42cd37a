import { SeededRandom } from "@lenj/base";
import { formatCause } from "./cause.js";
import { explain } from "./index.js";
import { findLine } from "./log-line.js";
import { placeAll } from "./place.js";
import { withPodsToCome } from "./pods-to-come.js";
import { readSnapshot } from "./snapshot.js";

const nodes = `
apiVersion: v1
kind: NodeList
items:
  - metadata: { name: small, labels: { kubernetes.io/hostname: small } }
    status: { allocatable: { cpu: "1", memory: 1Gi, pods: "10" } }
  - metadata: { name: large, labels: { kubernetes.io/hostname: large } }
    spec: { taints: [{ key: gpu, effect: NoSchedule }] }
    status: { allocatable: { cpu: "8", memory: 8Gi, pods: "10" } }
`;

const pod = (name: string, cpu: string, more = ""): string => `
---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec: { containers: [{ name: main, image: x, resources: { requests: { cpu: "${cpu}" } } }] ${more} }
`;

const view = (text: string) => readSnapshot([{ name: "cluster.yaml", text: nodes + text }]);
const why = (about: string, text: string): string =>
  formatCause(explain(about, "default", view(text)), ({ fields }) => `its line about ${Object.values(fields).flat().join(" ")}`);

const node = (name: string, allocatable: string): string =>
  `---\napiVersion: v1\nkind: Node\nmetadata: { name: ${name} }\nstatus: { allocatable: { pods: "10", ${allocatable} } }\n`;
const object = (apiVersion: string, kind: string, metadata: string, rest: string): string =>
  `---\napiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { ${metadata} }\n${rest}\n`;
const ready = 'status: { phase: Running, conditions: [{ type: Ready, status: "True" }] }\n';
const owned = (text: string): string =>
  text.replace("labels:", "uid: u, ownerReferences: [{ kind: ReplicaSet, name: r, uid: r, controller: true }], labels:");
const place = (text: string): string[] =>
  placeAll(withPodsToCome(view(text)), new SeededRandom(1)).flatMap((cause) =>
    formatCause(cause, () => undefined)
      .trimEnd()
      .split("\n"),
  );

describe("findLine()", () => {
  it("finds the last line about the object itself, with its number and time", () => {
    const line = (pod: string, node: string): string => JSON.stringify({ time: "12:00", level: "info", message: "Bound pod", pod, node });
    const log = [line("a/web", "old"), line("a/web", "new"), line("a/web-2", "other"), line("ba/web", "other"), '{"pod":"a/web'].join("\n");
    const about = (pod: string): string | undefined => findLine(log, { process: "scheduler-1", fields: { pod: [pod] } });
    expect([about("a/web"), about("a/we")]).toEqual(['line 2, 12:00: Bound pod node="new"', undefined]);
  });
});

describe("lenj why", () => {
  it("says of every node what speaks against a pod, what would help, and who decided", () => {
    expect(why("pod/web", pod("web", "4"))).toBe(
      [
        "pod default/web has no node: 0/2 nodes fit",
        "  - small: Insufficient cpu (NodeResourcesFit)",
        "  - large: node(s) had untolerated taint(s) (TaintToleration)",
        "  > request at most 1000m of cpu (it requests 4000m), which small has left",
        "  scheduler-1 wrote in its line about default/web",
        "",
      ].join("\n"),
    );
  });

  it("says of a pod that runs what each plugin makes of each node, the best first", () => {
    const text = node("roomy", 'cpu: "4", memory: 4Gi') + pod("web", "600m", ", nodeName: small") + ready;
    expect(why("pod/web", text).split("\n")).toEqual([
      "pod default/web runs on small and is ready",
      "  - it has small",
      "    - if it were placed now",
      expect.stringMatching(/^ {6}- roomy scores \d+ \(TaintToleration 300, NodeResourcesFit 90, /),
      expect.stringMatching(/^ {6}- small scores \d+ \(TaintToleration 300, NodeResourcesFit 60, /),
      "      - large: node(s) had untolerated taint(s) (TaintToleration)",
      "    scheduler-1 wrote in its line about default/web",
      "  not checked: whether container main works (no readiness probe)",
      "",
    ]);
  });

  it("takes the node that lacks least for the change that would help, of any resource", () => {
    expect(why("pod/web", node("middle", 'cpu: "3"') + pod("web", "4"))).toContain(
      "> request at most 3000m of cpu (it requests 4000m), which middle",
    );
    const cards = node("card", 'cpu: "1", example.com/gpu: "1"') + pod("web", "1").replace("cpu:", 'example.com/gpu: "2", cpu:');
    expect(why("pod/web", cards)).toContain("> request at most 1 of example.com/gpu (it requests 2), which card has left");
  });

  it("names the pods that could make room on each node, and knows when the pod may not have it", () => {
    const budget = object("policy/v1", "PodDisruptionBudget", "name: a", "spec: { selector: { matchLabels: { app: a } } }");
    const full = node("other", 'cpu: "1"') + budget + pod("a", "1", ", nodeName: small") + pod("b", "1", ", nodeName: other, priority: 3");
    expect(why("pod/web", full + pod("web", "1", ", priority: 9"))).toContain(
      "  - it can preempt lower-priority pods, with the least disruption on other\n" +
        "    - small: default/a (priority 0); 1 in violation of a PodDisruptionBudget\n" +
        "    - other: default/b (priority 3)\n",
    );
    expect(why("pod/web", full + pod("web", "1", ", priority: 9, preemptionPolicy: Never"))).toContain(
      "it could preempt lower-priority pods, but its preemptionPolicy is Never",
    );
  });

  it("counts room that is kept for another pod", () => {
    const urgent = `${pod("urgent", "1", ", priority: 9").replace("labels:", "uid: u, labels:")}status: { nominatedNodeName: small }\n`;
    expect(why("pod/web", urgent + pod("web", "1"))).toContain("- small: Insufficient cpu when nominated pods are counted");
  });

  it("does not take a rollout for done whose available pods are the old ones", () => {
    const status = "status: { observedGeneration: 2, replicas: 2, updatedReplicas: 1, availableReplicas: 1 }";
    const set = (name: string, revision: number): string =>
      object(
        "apps/v1",
        "ReplicaSet",
        `name: ${name}, uid: ${name}, annotations: { deployment.kubernetes.io/revision: "${revision}" }, ownerReferences: [{ uid: d, controller: true }]`,
        "spec: { replicas: 1 }",
      );
    const text = object("apps/v1", "Deployment", "name: web, uid: d, generation: 2", `spec: { replicas: 1 }\n${status}`);
    expect(why("deployment.apps/web", text + set("q", 1) + set("r", 2) + owned(pod("new", "4")))).toMatch(
      /^deployment web: 1 of 1 pods are up to date, 1 old, 1 available\n {2}- replicaset r has 1 of 1 pods, 0 ready\n {4}- pod default\/new has no node/,
    );
    expect(why("deploy/web", text.replace("generation: 2", "generation: 3"))).toContain("has not reconciled its last change");
  });

  it("finds the port of a Service that no pod has by that name", () => {
    const service = object("v1", "Service", "name: web", "spec: { selector: { app: web }, ports: [{ port: 80, targetPort: htp }] }");
    const serving =
      pod("web", "1", ", nodeName: small").replace("image: x", "image: x, ports: [{ name: http, containerPort: 80 }]") + ready;
    expect(why("svc/web", service + serving)).toContain(
      "  - port 80 does not route to 1 of them: they have no TCP port named htp\n" +
        "    > make its targetPort a number, or one of the ports that they have: http/TCP\n",
    );
  });

  it("sets what an autoscaler measured beside its target", () => {
    const spec = "spec: { maxReplicas: 3, scaleTargetRef: { kind: Deployment, name: web } }";
    const status = "status: { currentMetrics: [{ type: Resource, resource: { name: cpu, current: { averageUtilization: 83 } } }] }";
    expect(why("hpa/web", object("autoscaling/v2", "HorizontalPodAutoscaler", "name: web", `${spec}\n${status}`))).toContain(
      "  - cpu is 83% of the request; its target is 80% of the request\n  - it scales deployment web, which does not exist\n",
    );
  });

  it("follows a Service to the pod that does not serve", () => {
    const service = `
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
`;
    expect(why("service/web", service)).toBe("service web has no endpoints: no pod has the labels app=web\n");
    expect(why("svc/web", service + pod("web", "4"))).toContain(
      "  - pod default/web has no node: 0/2 nodes fit\n    - small: Insufficient cpu",
    );
  });

  it("passes over pods that ended, and says of them how", () => {
    const labels = "metadata: { name: web, labels: { app: web } }";
    const ended = `
---
apiVersion: v1
kind: Pod
${labels}
spec: { nodeName: small, containers: [{ name: main, image: x }] }
status: { phase: Failed, reason: Terminated, message: Pod was terminated in response to imminent node shutdown. }
`;
    const service = "---\napiVersion: v1\nkind: Service\nmetadata: { name: web }\nspec: { selector: { app: web } }\n";
    expect(why("service/web", ended + service + pod("web-2", "1").replace("app: web-2", "app: web"))).toContain(
      "service web: 0 of 1 pods with app=web are ready\n  - pod default/web-2 has no node",
    );
    expect(why("pod/web", ended)).toContain(
      "pod default/web has failed on small: Terminated, Pod was terminated in response to imminent node shutdown.\n",
    );
  });

  it("knows what lets a pod go whose node is off", () => {
    const off = `
---
apiVersion: v1
kind: Node
metadata: { name: gone }
status: { conditions: [{ type: Ready, status: Unknown }] }
---
apiVersion: v1
kind: Pod
metadata: { name: db-0, deletionTimestamp: "2026-01-02T03:04:05Z" }
spec: { nodeName: gone, containers: [{ name: main, image: x }] }
status: { phase: Running }
`;
    expect(why("pod/db-0", off)).toContain(
      "  - its node gone is unreachable, so it is unknown whether its containers have stopped\n" +
        "  > if gone is off and stays so: kubectl taint node gone node.kubernetes.io/out-of-service=nodeshutdown:NoExecute\n",
    );
  });

  it("goes from an autoscaler by its Deployment and a pod to the claim that has no class, with times", () => {
    const at = "2026-01-02T03:04:05Z";
    const child = (kind: string, name: string, by: string): string =>
      `metadata: { name: ${name}, uid: ${name}, creationTimestamp: "${at}", ownerReferences: [{ kind: ${kind}, name: ${by}, uid: ${by}, controller: true }] }`;
    const text = `
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }
status: { conditions: [{ type: ScalingActive, status: "False", message: no metrics, lastTransitionTime: "${at}" }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, uid: web }
spec: { replicas: 1, selector: { matchLabels: { app: web } }, template: { spec: { containers: [] } } }
---
apiVersion: apps/v1
kind: ReplicaSet
${child("Deployment", "web-1", "web")}
spec: { replicas: 1, selector: { matchLabels: { app: web } } }
---
apiVersion: v1
kind: Pod
${child("ReplicaSet", "web-1-x", "web-1")}
spec: { containers: [{ name: c, image: x }], volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, creationTimestamp: "${at}" }
spec: { storageClassName: fast, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`;
    expect(
      why("hpa/web", text)
        .split("\n")
        .filter((line) => !line.includes("wrote in")),
    ).toEqual([
      "autoscaler web: 0 pods, 0 desired, between 1 and 3",
      `  - ScalingActive is False: no metrics, since ${at}`,
      "  - deployment web: 0 of 1 pods are up to date, 0 available",
      "    - replicaset web-1 has 1 of 1 pods, 0 ready",
      `      - pod default/web-1-x has no node: 0/2 nodes fit, since ${at}`,
      "        - pod has unbound immediate PersistentVolumeClaims (VolumeBinding)",
      `        - claim data is Pending, since ${at}`,
      "          - there is no StorageClass fast",
      "        > fix its volumes: pod has unbound immediate PersistentVolumeClaims",
      "",
    ]);
  });

  it("refuses what it cannot explain", () => {
    expect(() => why("secret/small", "")).toThrow(
      'Cannot explain "secret/small": must be KIND/NAME, with one of the kinds pod, deployment',
    );
    expect(() => why("pod/default/web", "")).toThrow('Cannot explain "pod/default/web": must be KIND/NAME');
    expect(() => why("pod/none", "")).toThrow('No pod "none" in namespace "default"');
  });
});

describe("lenj place", () => {
  it("places pods one beside the other, the important first", () => {
    const lines = placeAll(view(pod("a", "700m") + pod("b", "700m", ", priority: 5") + pod("c", "200m")), new SeededRandom(1)).map(
      ({ text }) => text,
    );
    expect(lines).toEqual([
      "pod default/b is scheduled on small (feasible nodes: 1)",
      "pod default/a has no node: 0/2 nodes fit",
      "pod default/c is scheduled on small (feasible nodes: 1)",
    ]);
  });

  it("places what the manifests of workloads ask for, beside the pods that they have", () => {
    const workload = (kind: string, name: string, more: string): string =>
      `---\napiVersion: ${kind === "Job" ? "batch" : "apps"}/v1\nkind: ${kind}\nmetadata: { name: ${name} }\nspec: { ${more}, selector: { matchLabels: { app: ${name} } }, template: { metadata: { labels: { app: ${name} } }, spec: { containers: [{ name: main, image: x }] } } }\n`;
    const text = [
      pod("web", "100m").replace("spec: {", "spec: { nodeName: small,"),
      workload("Deployment", "web", "replicas: 2"),
      workload("StatefulSet", "db", "replicas: 1"),
      workload("Job", "batch", "completions: 3, parallelism: 2"),
      workload("DaemonSet", "log", "minReadySeconds: 0"),
    ].join("");
    const lines = placeAll(withPodsToCome(view(text)), new SeededRandom(1)).map(({ text: line }) => line);
    expect(lines.map((line) => line.replace(/ \(feasible nodes: .*/, "")).sort()).toEqual([
      "pod default/batch-0 is scheduled on small",
      "pod default/batch-1 is scheduled on small",
      "pod default/db-0 is scheduled on small",
      "pod default/log-small is scheduled on small",
      "pod default/web-0 is scheduled on small",
    ]);
  });

  it("adds a taint to a node that keeps all else, and moves the pods that may not stay", () => {
    const running = owned(pod("web", "500m", ", nodeName: small")) + pod("bare", "100m", ", nodeName: small");
    const taint = (effect: string): string => object("v1", "Node", "name: small", `spec: { taints: [{ key: repair, effect: ${effect} }] }`);
    expect(place(running + taint("NoSchedule") + pod("new", "100m", ", tolerations: [{ key: repair, operator: Exists }]"))).toEqual([
      "pod default/new is scheduled on small (feasible nodes: 1)",
    ]);
    expect(place(running + taint("NoExecute") + node("spare", 'cpu: "1"'))).toEqual([
      "pod default/web is evicted from small for the taint repair:NoExecute",
      "pod default/bare is evicted from small for the taint repair:NoExecute, and is not recreated on another node",
      "pod default/web is scheduled on spare (feasible nodes: 1)",
    ]);
  });

  it("knows a pod's priority by its class, makes room for it, and goes on with who had to leave", () => {
    const text = owned(pod("low", "1", ", nodeName: small")) + pod("urgent", "1", ", priorityClassName: high");
    expect(place(text + object("scheduling.k8s.io/v1", "PriorityClass", "name: high", "value: 9")).slice(0, 3)).toEqual([
      "pod default/urgent is scheduled on small after preemption",
      "  - pod default/low is evicted from small by preemption",
      "pod default/low has no node: 0/2 nodes fit",
    ]);
    expect(() => place(text)).toThrow("Cannot place pod default/urgent: no file has its PriorityClass high");
  });

  it("leaves pods alone that wait for a gate or another scheduler", () => {
    expect(place(pod("a", "1", ", schedulingGates: [{ name: g }]") + pod("b", "1", ", schedulerName: own"))).toEqual([
      "pod default/a has no node: the scheduler ignores it",
      "  - the scheduling gate g is closed",
      "pod default/b has no node: it waits for the scheduler own",
    ]);
  });

  it("makes the claims of a StatefulSet, and gives no volume twice", () => {
    const size = "accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }";
    const set = object(
      "apps/v1",
      "StatefulSet",
      "name: db",
      `spec: { replicas: 2, ordinals: { start: 5 }, selector: { matchLabels: { app: db } }, template: { spec: { containers: [{ name: c }] } }, volumeClaimTemplates: [{ metadata: { name: data }, spec: { ${size} } }] }`,
    );
    const byDefault = (rest: string): string =>
      object("storage.k8s.io/v1", "StorageClass", 'name: disk, annotations: { storageclass.kubernetes.io/is-default-class: "true" }', rest);
    const volume = object(
      "v1",
      "PersistentVolume",
      "name: only",
      "spec: { storageClassName: disk, accessModes: [ReadWriteOnce], capacity: { storage: 1Gi } }\nstatus: { phase: Available }",
    );
    const both = [
      "pod default/db-5 is scheduled on small (feasible nodes: 1)",
      "pod default/db-6 is scheduled on small (feasible nodes: 1)",
    ];
    expect(place(set + byDefault("provisioner: example.com/disk"))).toEqual(both);
    const local = byDefault("provisioner: kubernetes.io/no-provisioner\nvolumeBindingMode: WaitForFirstConsumer");
    expect(place(set + local + volume).slice(0, 3)).toEqual([
      both[0],
      "pod default/db-6 has no node: 0/2 nodes fit",
      "  - small: node(s) didn't find available persistent volumes to bind (VolumeBinding)",
    ]);
  });

  it.each([
    ["kind: 3", "an object in it has no kind"],
    ["kind: Pod\nmetadata: { name: x }", "a Pod in it has no apiVersion"],
    ["apiVersion: v1\nkind: Pod", "a Pod in it has no name"],
    ["kind: List\nitems: 3", "the items of its List are not a list"],
    [object("v1", "Pod", "name: x", "spec: { containers: 3 }"), /^Cannot read x.yaml:2: Pod x: .*containers/],
    [pod("x", "lots"), /^Cannot read x.yaml:3: Pod x: quantities must match/],
  ])("says what is wrong with %j", (text, problem) => {
    expect(() => readSnapshot([{ name: "x.yaml", text }])).toThrow(problem);
  });

  it("names the file that it cannot read", () => {
    expect(() => readSnapshot([{ name: "x.yaml", text: "a: [" }])).toThrow(/^Cannot read x.yaml: /);
    expect(() => readSnapshot([{ name: "x.yaml", text: "a: 1" }])).toThrow("Cannot read x.yaml:1: an object in it has no kind");
  });
});
