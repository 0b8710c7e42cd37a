import { builtinResources } from "@lenj/api";
import type { KubernetesObject, RequestContext } from "@lenj/apimachinery";
import { kubernetesRelease, kubernetesReleases } from "@lenj/base";
import { featureGates } from "@lenj/component-base/emulation";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { emulatedAPI, emulationProblems } from "./index.js";

const problemsOf = (release: string, arg: string, server: readonly string[] = [arg]): string[] =>
  emulationProblems([`--emulated-version=${release}`, arg], [`--emulated-version=${release}`, ...server]);

it("serves a beta API of the default release only with its gate", () => {
  const missing = (gates: Record<string, boolean>): string[] => {
    const { declarations } = emulatedAPI({ release: kubernetesRelease, gates }, {});
    return builtinResources.filter(({ gvk }) => !declarations.some((one) => one.gvk === gvk)).map(({ plural }) => plural);
  };
  expect([missing({}), missing({ StorageVersionMigrator: true })]).toEqual([["storageversionmigrations"], []]);
});

it("has a row for each gate of the schema, and a state for each release in each row", () => {
  const fields = kubernetesReleases.flatMap((release) => Object.values(loadSchemaTable(release).types).flatMap((type) => type.fields));
  expect(fields.filter(({ gate }) => gate !== undefined && !featureGates().has(gate))).toEqual([]);
  for (const [name, { states, support }] of featureGates())
    expect(`${name} ${states} ${support}`).toMatch(new RegExp(`^\\w+ [.01FT]{${kubernetesReleases.length}} (on|off|api|both|internal)$`));
});

it.each([
  ["1.33", "--feature-gates=SidecarContainers=true,EphemeralContainers=true,InPlacePodVerticalScaling=true"],
  ["1.37", "--feature-gates=SidecarContainers=true,GenericWorkload=false"],
  ["1.33", "--feature-gates=ImageVolume=true, PodLevelResources=true"],
  ["1.34", "--feature-gates=DynamicResourceAllocation=false"],
  ["1.36", "--runtime-config=batch/v1=false,api/alpha=false,resource.k8s.io/v1"],
  ["1.34", "--runtime-config=resource.k8s.io/v1beta1=true,resource.k8s.io/v1beta2=true"],
])("accepts in %s: %s", (release, arg) => {
  expect(problemsOf(release, arg)).toEqual([]);
});

it.each([
  ["1.36", "--feature-gates=GenericWorkload=true", "GenericWorkload=true is not supported: Lenj does not have this feature"],
  ["1.36", "--feature-gates=Nonsense=false", "Nonsense=false is not supported: Kubernetes has no gate of this name"],
  ["1.36", "--feature-gates=SidecarContainers=false", "Kubernetes 1.36 locks it to true"],
  ["1.33", "--feature-gates=InPlacePodVerticalScaling=false", "Lenj cannot turn this feature off"],
  ["1.33", "--feature-gates=EnvFiles=true", "Kubernetes 1.33 does not have it, only 1.34"],
  ["1.33", "--feature-gates=DynamicResourceAllocation=true", "only from Kubernetes 1.34"],
  ["1.36", "--feature-gates=EnvFiles", "missing bool value for EnvFiles"],
  ["1.36", "--runtime-config=scheduling.k8s.io/v1alpha2=true", "scheduling.k8s.io/v1alpha2=true is not supported"],
  ["1.33", "--runtime-config=resource.k8s.io/v1=true", "does not serve this API in Kubernetes 1.33"],
  ["1.36", "--runtime-config=resource.k8s.io/v1=false,resource.k8s.io/v1beta1=true", "needs the version v1 beside it"],
  ["1.36", "--runtime-config=api/alpha=true", "api/alpha=true is not supported"],
  ["1.36", "--runtime-config=apps/v1=false", "Lenj's components need apps/v1/"],
  ["1.32", "--v=1", "must be 1.33 to 1.37"],
])("refuses in %s: %s", (release, arg, reason) => {
  expect(problemsOf(release, arg)).toEqual([expect.stringContaining(reason)]);
});

it("refuses a gate that the API server switches, if only another component sets it", () => {
  expect(problemsOf("1.33", "--feature-gates=ImageVolume=true", [])).toEqual([expect.stringContaining("only in the API server")]);
});

it("turns resources off by gate and by runtime-config, where the most specific key counts", () => {
  const config = { "batch/v1": false, "batch/v1/jobs": true };
  const { declarations } = emulatedAPI({ release: "1.34", gates: { DynamicResourceAllocation: false } }, config);
  expect(declarations.filter(({ gvk }) => ["batch", "resource.k8s.io"].includes(gvk.group)).map(({ plural }) => plural)).toEqual(["jobs"]);
});

it("drops a gated field unless its gate is on or the stored object uses it", () => {
  const template = (fields: object): KubernetesObject =>
    ({ template: { spec: { containers: [{ name: "a", env: [{ name: "A", valueFrom: fields }] }] } } }) as KubernetesObject;
  const written = (gates: Record<string, boolean>, old?: object): KubernetesObject => {
    const { strategy } = emulatedAPI({ release: "1.34", gates }, {}).declarations.find(({ plural }) => plural === "podtemplates") ?? {};
    const object = template({ fileKeyRef: { key: "new" } });
    if (old === undefined) strategy?.prepareForCreate?.(object, {} as RequestContext);
    else strategy?.prepareForUpdate?.(object, template(old), {} as RequestContext);
    return object;
  };
  expect([written({}), written({}, {})]).toEqual([template({}), template({})]);
  const kept = template({ fileKeyRef: { key: "new" } });
  expect([written({ EnvFiles: true }), written({}, { fileKeyRef: { key: "old" } })]).toEqual([kept, kept]);
});
