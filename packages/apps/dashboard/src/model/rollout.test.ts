import { historyOf } from "./rollout.js";
import type { Workload } from "./workloads.js";

const revision = (owner: string, number: number): Workload => ({
  kind: "ControllerRevision",
  metadata: { ownerReferences: [{ apiVersion: "apps/v1", kind: "StatefulSet", name: owner, uid: owner, controller: true }] },
  revision: number,
  data: { spec: { template: { spec: { containers: [{ name: "a", image: `${owner}:${number}` }] } } } },
});

it("lists the ControllerRevisions of one owner, newest first", () => {
  expect(historyOf("db", [revision("db", 9), revision("cache", 11), revision("db", 10)])).toMatchObject([
    { number: 10, images: "db:10" },
    { number: 9, images: "db:9" },
  ]);
});
