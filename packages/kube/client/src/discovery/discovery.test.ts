import { parseDiscovery } from "./discovery.js";

const served = (resource: string, kind: string, scope = "Namespaced") => ({ resource, responseKind: { kind }, scope, verbs: ["list"] });
const document = (name: string, ...versions: object[]) =>
  ({ kind: "APIGroupDiscoveryList", items: [{ metadata: { name }, versions }] }) as never;

describe("parseDiscovery()", () => {
  it("names every resource once, in the preferred version that has it", () => {
    const { resources } = parseDiscovery([
      document("", { version: "v1", resources: [served("nodes", "Node", "Cluster")] }),
      document(
        "autoscaling",
        { version: "v2", resources: [served("horizontalpodautoscalers", "HorizontalPodAutoscaler")] },
        { version: "v1", resources: [served("horizontalpodautoscalers", "HorizontalPodAutoscaler"), served("old", "Old")] },
      ),
    ]);
    expect(resources.map(({ group, version, resource, namespaced }) => `${group}/${version} ${resource} ${namespaced}`)).toEqual([
      "/v1 nodes false",
      "autoscaling/v2 horizontalpodautoscalers true",
      "autoscaling/v1 old true",
    ]);
  });

  it("tells what nobody answers for, and refuses what is no discovery document", () => {
    expect(parseDiscovery([document("metrics.k8s.io", { version: "v1beta1", freshness: "Stale" })]).stale).toEqual([
      "metrics.k8s.io/v1beta1",
    ]);
    expect(() => parseDiscovery([{ kind: "APIVersions" }])).toThrow("expected APIGroupDiscoveryList, got APIVersions");
  });

  it("lists group versions without resources, in order", () => {
    const { groupVersions } = parseDiscovery([document("custom.metrics.k8s.io", { version: "v1beta2" }, { version: "v1beta1" })]);
    expect(groupVersions).toEqual(["custom.metrics.k8s.io/v1beta2", "custom.metrics.k8s.io/v1beta1"]);
  });
});
