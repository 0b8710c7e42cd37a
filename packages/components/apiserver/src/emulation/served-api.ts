// Decides which built-in resources a release serves, under its feature gates and `--runtime-config`. Pure.
import { formatAPIVersion, type ResourceDeclaration } from "@lenj/apimachinery";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";

/** As `--runtime-config` gave it: keys are `GROUP/VERSION`, `GROUP/VERSION/RESOURCE`, or `api/` and one of all, ga, beta and alpha. */
export type RuntimeConfig = Readonly<Record<string, boolean>>;

interface Lifecycle {
  /** The first release that has it. */
  readonly since: string;
  readonly gate: string;
  readonly deprecated?: { readonly since: string; readonly warning: string };
}

/** By group and version, or by resource. All releases have the other resources. Source: prerelease-lifecycle data of k8s.io/api. */
const lifecycles: Readonly<Record<string, Lifecycle>> = {
  "admissionregistration.k8s.io/v1/mutatingadmissionpolicies": { since: "1.36", gate: "MutatingAdmissionPolicy" },
  "admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings": { since: "1.36", gate: "MutatingAdmissionPolicy" },
  "certificates.k8s.io/v1/clustertrustbundles": { since: "1.37", gate: "ClusterTrustBundle" },
  "resource.k8s.io/v1": { since: "1.34", gate: "DynamicResourceAllocation" },
  "resource.k8s.io/v1/devicetaintrules": { since: "1.37", gate: "DRADeviceTaintRules" },
  "storage.k8s.io/v1/volumeattributesclasses": { since: "1.34", gate: "VolumeAttributesClass" },
  "storagemigration.k8s.io/v1": { since: "1.37", gate: "StorageVersionMigrator" },
  "storagemigration.k8s.io/v1beta1": {
    since: "1.35",
    gate: "StorageVersionMigrator",
    deprecated: {
      since: "1.37",
      warning:
        "storagemigration.k8s.io/v1beta1 StorageVersionMigration is deprecated in v1.37+, unavailable in v1.40+; use storagemigration.k8s.io/v1 StorageVersionMigration",
    },
  },
};

/** The keys that name a resource, the most specific first. */
export function keysOf({ gvk, plural }: ResourceDeclaration): string[] {
  const groupVersion = formatAPIVersion(gvk.group, gvk.version);
  return [`${groupVersion}/${plural}`, groupVersion, `api/${/alpha|beta/.exec(gvk.version)?.[0] ?? "ga"}`, "api/all"];
}

export const normalKey = (key: string): string => key.replace(/^(api)?\/v1(?=\/|$)/, "v1");

function lookUp<T>(table: Readonly<Record<string, T>>, declaration: ResourceDeclaration): T | undefined {
  return keysOf(declaration)
    .map((key) => table[key])
    .find((value) => value !== undefined);
}

export function servedResources(all: readonly ResourceDeclaration[], emulation: Emulation, config: RuntimeConfig): ResourceDeclaration[] {
  const switches = Object.fromEntries(Object.entries(config).map(([key, value]) => [normalKey(key), value]));
  return all.flatMap((declaration) => {
    const lifecycle = lookUp(lifecycles, declaration);
    // Upstream's clusters get the metrics API from an add-on, which the wildcards do not affect.
    const isOn = declaration.gvk.group === "metrics.k8s.io" ? switches["metrics.k8s.io/v1beta1"] : lookUp(switches, declaration);
    if (isOn === false) return [];
    if (lifecycle === undefined) return [declaration];
    const { since, gate, deprecated } = lifecycle;
    if (emulation.release < since || !isGateOn(gate, emulation)) return [];
    return [deprecated && emulation.release >= deprecated.since ? { ...declaration, deprecationWarning: deprecated.warning } : declaration];
  });
}
