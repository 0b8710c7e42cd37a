// Every controller, with its own account's permissions, meets every API fault at each of its writes, and converges all the same.
import { controllerRoles } from "@lenj/apiserver/testing";
import { controllerRegistry } from "./controller-registry.js";
import { clusterScenarios } from "./testing/api-faults/cluster-scenarios.js";
import { writeFaults } from "./testing/api-faults/faults.js";
import { type Run, runScenario } from "./testing/api-faults/run.js";
import type { Scenario } from "./testing/api-faults/scenario.js";
import { storageScenarios } from "./testing/api-faults/storage-scenarios.js";
import { workloadScenarios } from "./testing/api-faults/workload-scenarios.js";

const scenarios: Readonly<Record<string, Scenario>> = { ...workloadScenarios, ...clusterScenarios, ...storageScenarios };
/** The expander only records Events. */
const writers = controllerRegistry.filter(({ alias }) => alias !== "persistentvolume-expander");
const aliases = writers.map(({ alias }) => alias);

const references = new Map<string, Run>();
async function referenceOf(alias: string): Promise<Run> {
  const run = references.get(alias) ?? (await runScenario(alias, scenarios[alias] as Scenario));
  references.set(alias, run);
  return run;
}

it("every registered controller has a scenario", () => {
  expect(Object.keys(scenarios).sort()).toEqual(aliases.toSorted());
});

describe.each(aliases)("%s", (alias) => {
  it("writes during its scenario and after the later change, and reports no failure", async () => {
    const { writes, failing } = await referenceOf(alias);
    expect(writes.slice(0, -1).flat()).not.toEqual([]);
    expect(writes.at(-1)).not.toEqual([]);
    expect(failing).toEqual([]);
  });

  it.each(Object.entries(writeFaults))("converges after %s at each write", async (name, fault) => {
    const { writes, states } = await referenceOf(alias);
    const from = scenarios[alias]?.givesUpAfter === name ? -1 : 0;
    const counts = writes.slice(0, -1).map(({ length }) => length);
    for (let at = 0; at < Math.max(...counts); at += 1) {
      const run = await runScenario(alias, scenarios[alias] as Scenario, { fault, at });
      expect({ at, states: run.states.slice(from), failing: run.failing }).toEqual({ at, states: states.slice(from), failing: [] });
      expect(run.strikes).toBeGreaterThanOrEqual(counts.filter((count) => count > at).length);
    }
  });
});

/** What the roles allow, but no controller here does. */
const unusedPermissions: Readonly<Record<string, readonly string[]>> = {
  "cronjob-controller": ["update cronjobs", "update jobs", "delete pods"],
  "daemon-set-controller": ["create pods/binding"],
  "deployment-controller": ["update pods"],
  "job-controller": ["update jobs"],
  "namespace-controller": ["delete namespaces"],
  "node-controller": ["delete nodes"],
  // It does write recycler pods. After a fault it runs another, as upstream does, so the outcome differs from that of no fault.
  "persistent-volume-binder": ["create persistentvolumes", "create pods", "delete pods"],
  "pvc-protection-controller": ["update persistentvolumeclaims/status"],
  "replicaset-controller": ["update replicasets"],
  "replication-controller": ["update replicationcontrollers"],
  "statefulset-controller": ["delete persistentvolumeclaims"],
  "storage-version-migrator-controller": ["create *"],
  "volume-folder-provisioner": [
    "create volumesnapshots",
    "delete volumesnapshotclasses",
    "delete volumesnapshots",
    "update volumesnapshotclasses",
  ],
};

/** A controller may use either verb where its role allows both. */
const sameVerbs: Readonly<Record<string, string>> = { patch: "update", deletecollection: "delete" };
/** Events are best effort. The others are only checked by admission, and never written. */
const isNoWrite = (resource: string): boolean => /^events$|\/(finalizers|restricted)$|^resourceclaims\/binding$/.test(resource);

it("the scenarios use every write permission of the controllers' roles", async () => {
  const unused: Record<string, string[]> = {};
  for (const { name, rules } of controllerRoles) {
    const users = writers.filter(({ account }) => name === `system:controller:${account}`);
    const seen = new Set<string>();
    for (const { alias } of users)
      for (const { verb, resource, subresource } of (await referenceOf(alias)).writes.slice(0, -1).flat())
        for (const one of [resource.resource, "*"])
          seen.add(`${sameVerbs[verb] ?? verb} ${one}${subresource === undefined ? "" : `/${subresource}`}`);
    const allowed = (rules ?? []).flatMap(({ verbs, resources = [] }) =>
      verbs
        .map((verb) => sameVerbs[verb] ?? verb)
        .filter((verb) => ["create", "update", "delete"].includes(verb))
        .flatMap((verb) => resources.filter((resource) => !isNoWrite(resource)).map((resource) => `${verb} ${resource}`)),
    );
    const missing = [...new Set(allowed)].filter((write) => !seen.has(write));
    if (users.length > 0 && missing.length > 0) unused[name.replace("system:controller:", "")] = missing;
  }
  expect(unused).toEqual(unusedPermissions);
});
