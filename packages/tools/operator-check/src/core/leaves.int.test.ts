// Every leaf of real objects either counts in the comparison or is listed in the report.
import type { KubeObject } from "@lenj/client";
import { assembleCluster } from "@lenj/cluster/assembly";
import fc from "fast-check";
import { parseAllDocuments } from "yaml";
import { traceOf } from "../testing/traces.js";
import { listMaskedFields } from "./coverage.js";
import { isBookkeeping, isNoise } from "./masks.js";
import { compareState } from "./oracles.js";
import { learnReference } from "./reference.js";

const template = (app: string, more = ""): string =>
  `template: { metadata: { labels: { app: ${app} } }, spec: { ${more} initContainers: [{ name: a, image: a }, { name: b, image: b }],
     containers: [{ name: c, image: c, args: [x, y], env: [{ name: A, value: a }, { name: B, value: b }] }] } }`;
const manifests = `
{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web }, spec: { selector: { matchLabels: { app: web } }, ${template("web")} } }
---
{ apiVersion: apps/v1, kind: StatefulSet, metadata: { name: db }, spec: { selector: { matchLabels: { app: db } }, ${template("db")},
  volumeClaimTemplates: [{ metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }] } }
---
{ apiVersion: batch/v1, kind: Job, metadata: { name: job }, spec: { ${template("job", "restartPolicy: Never,")} } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] } }
---
{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: all }, spec: { podSelector: {}, ingress: [{}] } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings }, data: { schemaRevision: "7", nodeName: a, id: 0a0b0c0d-0000-4000-8000-000000000000 } }`;

type Path = (string | number)[];
const leavesOf = (value: unknown, path: Path): Path[] =>
  typeof value !== "object" || value === null || Object.keys(value).length === 0
    ? [path]
    : Object.entries(value).flatMap(([key, item]) => leavesOf(item, [...path, Array.isArray(value) ? Number(key) : key]));

it("sees a change of any leaf of a cluster's objects, apart from a short list", async () => {
  const { cluster, storage } = await assembleCluster({ seed: 1, standardStorageClass: "at-start" });
  for (const document of parseAllDocuments(manifests)) await cluster.apply(document.toJS() as KubeObject);
  await cluster.advance("1m");
  const objects = (await storage.list({ prefix: "/registry" })).records
    .filter(({ key }) => key.includes("/default/") && !/serviceaccounts|kubernetes$/.test(key))
    .map(({ value }) => JSON.parse(new TextDecoder().decode(value)) as KubeObject)
    .filter((object) => !isNoise(object) && !isBookkeeping(object));
  await cluster.close();
  const traces = [traceOf([objects])];
  const reference = learnReference(traces);
  const leaves = leavesOf(objects, []).filter((path) => !path.includes("managedFields"));
  expect(leaves.length).toBeGreaterThan(500);

  const unseen = new Set<string>();
  const changes = fc.oneof(fc.constant(undefined), fc.stringMatching(/^changed-[a-z]{3}$/));
  for (const [index, path] of leaves.entries())
    for (const change of fc.sample(changes, { seed: index, numRuns: 2 })) {
      const changed = structuredClone(objects);
      const parent = path.slice(0, -1).reduce((value: unknown, key) => (value as Record<string, unknown>)[key], changed);
      (parent as Record<string, unknown>)[path.at(-1) ?? ""] = change ?? (Array.isArray(parent) ? null : undefined);
      const symptoms = compareState({ objects: changed, deleted: [] }, { reference, step: 0, ignore: [] });
      if (symptoms.length === 0) unseen.add(`${objects[Number(path[0])]?.kind} ${path.slice(1).join(".").replace(/\.\d+/g, "[]")}`);
    }
  const masked = listMaskedFields(reference, traces, []).map(({ field }) => field.replace(/\/\S* /, " ").replace(/\[[^\]]*\]/g, "[]"));
  expect([...unseen].filter((leaf) => !masked.some((field) => leaf.startsWith(field)))).toEqual([]);
  expect([...unseen].filter((leaf) => !/^Pod | metadata\.(uid|generation)$/.test(leaf)).sort()).toEqual([
    "Deployment metadata.annotations.deployment.kubernetes.io/revision",
    "StatefulSet status.collisionCount",
    "StatefulSet status.currentReplicas",
    "StatefulSet status.currentRevision",
    "StatefulSet status.updateRevision",
  ]);
}, 300_000);
