import { ManualClock } from "@lenj/base";
import { unfinishedJobs, unobservedTargets } from "./coverage.js";

const podOf = (name: string, kind: string, ready: string, namespace = "shop") => ({
  metadata: { namespace, name, uid: name, labels: { app: name[0] }, ownerReferences: [{ kind, uid: `of ${name}`, controller: true }] },
  status: { conditions: [{ type: "Ready", status: ready }] },
});
const setOf = (name: string, replicas: number) => ({
  metadata: { namespace: "shop", name },
  spec: { replicas, selector: { matchLabels: { app: name } } },
});
const pods = [podOf("a-0", "StatefulSet", "True"), podOf("b-0", "StatefulSet", "True"), podOf("job", "Job", "True")];
const before = { deployments: [], daemonSets: [], namespaces: [], statefulSets: [setOf("a", 1), setOf("b", 2)], pods } as never;
const seen = [...pods, podOf("a-1", "StatefulSet", "False"), podOf("far", "StatefulSet", "True", "other")];

it.each([
  ["shop/a-0", [], []],
  ["shop/a-1", [], []],
  ["shop/b-0", [], [/its workload was not healthy/]],
  ["shop/b-0", [{}], []],
  ["shop/job", [], [/belongs to a Job/]],
  ["other/far", [], [/another namespace/]],
])("a fault on %s, with the probes %j, is unobserved because of %p", (pod, probes, expected) => {
  const experiment = { namespace: "shop", requests: [], clients: [], steps: [], probes } as never;
  expect(unobservedTargets([{ type: "kill", target: `pod/${pod}` }], experiment, before, seen as never)).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

it.each([
  [[], ["job shop/batch, which has not completed"]],
  [[{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }], ["job shop/batch, which has failed (BackoffLimitExceeded)"]],
  [[{ type: "Complete", status: "True" }], []],
])("describes a Job with the conditions %j, and no Job that ended before the run", async (conditions, expected) => {
  const items = ["of job", "old"].map((uid) => ({ metadata: { namespace: "shop", name: "batch", uid }, status: { conditions } }));
  expect(await unfinishedJobs(before, before, { clock: new ManualClock(), client: { list: async () => ({ items }) } } as never)).toEqual(
    expected,
  );
});
