// The garbage collector and the end of a namespace learn of kinds by discovery: each that is served has to be among what they take away.
import { builtinResources } from "@lenj/api";
import { samples } from "@lenj/api/testing";
import { formatAPIVersion, type KubernetesObject } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { type Cluster, resources, startCluster } from "./index.js";

/** One version of each that lives in namespaces and may be deleted. */
const kinds = builtinResources.filter(
  ({ scope, verbs, storage, gvk }, position, all) =>
    scope === "Namespaced" &&
    verbs.includes("create") &&
    verbs.includes("deletecollection") &&
    all.findIndex((other) => other.storage?.prefix === storage?.prefix && other.gvk.kind === gvk.kind) === position,
);

describe("objects of every kind in a namespace", () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ nodes: 1 });
    await cluster.client.create(resources.namespaces, { metadata: { name: "team" } });
    await cluster.until("its service account", async () => (await left("ServiceAccount")).length > 0);
  }, 60_000);
  afterAll(() => cluster.close());

  const createAll = async (more: NonNullable<KubernetesObject["metadata"]>): Promise<void> => {
    for (const { gvk, plural } of kinds) {
      const { object } = samples[`${gvk.kind}.${gvk.group}/${gvk.version}`] ?? { object: {} };
      const metadata = { ...more, namespace: "team", name: `sample-${gvk.kind.toLowerCase()}` };
      const { regarding, involvedObject, ...rest } = object as { regarding?: object; involvedObject?: object };
      const about = {
        ...(regarding !== undefined && { regarding: { ...regarding, namespace: "team" } }),
        ...(involvedObject !== undefined && { involvedObject: { namespace: "team" } }),
      };
      const apiVersion = formatAPIVersion(gvk.group, gvk.version);
      await cluster.client.create({ group: gvk.group, version: gvk.version, resource: plural }, {
        kind: gvk.kind,
        apiVersion,
        metadata,
        ...rest,
        ...about,
      } as object as { apiVersion: string });
    }
  };
  /** Kinds of which there are samples; or names of one kind. */
  const left = async (kind?: string): Promise<string[]> => {
    const found: string[] = [];
    for (const { gvk, plural } of kinds.filter((one) => kind === undefined || one.gvk.kind === kind)) {
      const { items } = await cluster.client.list({ group: gvk.group, version: gvk.version, resource: plural }, { namespace: "team" });
      if (kind !== undefined) found.push(...items.map(({ metadata }) => metadata?.name ?? ""));
      else if (items.some(({ metadata }) => metadata?.name?.startsWith("sample-"))) found.push(gvk.kind);
    }
    return found;
  };

  it("go with their owner", async () => {
    const owner = await cluster.client.create<corev1.ConfigMap>(resources.configMaps, { metadata: { name: "owner", namespace: "team" } });
    await createAll({ ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: owner.metadata?.uid ?? "" }] });
    expect(await left()).toHaveLength(kinds.length);
    await cluster.client.delete(resources.configMaps, { namespace: "team", name: "owner" });
    // Events end by themselves.
    await cluster.until("all gone", async () => (await left()).every((kind) => kind === "Event"));
  }, 60_000);

  it("go with their namespace", async () => {
    await cluster.client.delete({ group: "", version: "v1", resource: "events" }, { namespace: "team", name: "sample-event" });
    await createAll({});
    await cluster.client.delete(resources.namespaces, { name: "team" });
    await cluster.until("the namespace gone", async () => {
      const { items } = await cluster.client.list(resources.namespaces);
      return !items.some(({ metadata }) => metadata?.name === "team");
    });
    expect(await left()).toEqual([]);
  }, 60_000);
});
