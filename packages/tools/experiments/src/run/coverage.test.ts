import { Coverage } from "./coverage.js";
import { temporaryAnnotation } from "./manifests.js";

const podOf = (name: string, kind: string, isReady: boolean, namespace = "shop") => ({
  metadata: { namespace, name, uid: name, labels: { app: name[0] }, ownerReferences: [{ kind, uid: `of ${name}`, controller: true }] },
  status: { conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
});
const others = [podOf("job", "Job", true), podOf("far", "ReplicaSet", true, "other"), podOf("farther", "ReplicaSet", true, "third")];
const statefulSets = [{ metadata: { namespace: "shop", name: "a" }, spec: { replicas: 3, selector: { matchLabels: { app: "a" } } } }];
const objectsOf = (ready: number) => {
  const pods = [...[0, 1, 2].map((index) => podOf(`a-${index}`, "StatefulSet", index < ready)), ...others];
  return { deployments: [], daemonSets: [], namespaces: [], statefulSets, pods } as never;
};

const coverageOf = (pod: string, { ready = 3 } = {}) =>
  new Coverage({} as never, { namespace: "shop", steps: [], probes: [] }, [{ type: "kill", target: `pod/${pod}` }], objectsOf(ready));

it("covers the namespace of a fault's target, and no further one", () => {
  const namespacesOf = (pod: string) => [...new Set(coverageOf(pod).before.pods.map(({ metadata }) => metadata?.namespace))];
  expect([namespacesOf("shop/a-0"), namespacesOf("other/far")]).toEqual([["shop"], ["shop", "other"]]);
});

it.each([
  ["shop/a-0", 0, 0, 1],
  ["shop/a-0", 0, 1, 0],
  ["shop/a-0", 2, 1, 1],
  ["shop/a-0", 2, 2, 0],
  ["shop/a-0", 3, 0, 0],
  ["shop/job", 2, 0, 0],
])("after a fault on %s, a workload that had %d of 3 pods Ready and now has %d gives %d doubts", (pod, ready, now, count) => {
  expect(coverageOf(pod, { ready }).findUnrecoveredTargets(objectsOf(now))).toHaveLength(count);
});

it("leaves out the namespace that another run will delete, unless a fault targets it", () => {
  const namespaces = ["other", "third"].map((name) => ({ metadata: { name, annotations: { [temporaryAnnotation]: "true" } } }));
  const all = { ...(objectsOf(3) as object), namespaces } as never;
  const { before } = new Coverage({} as never, { steps: [], probes: [] }, [{ type: "kill", target: "pod/other/far" }], all);
  expect(new Set(before.pods.map(({ metadata }) => metadata?.namespace))).toEqual(new Set(["shop", "other"]));
});
