// The beta versions of resource.k8s.io, which only `--runtime-config` turns on. Their objects are stored as v1.
import { defineVersion, type KubernetesObject, type ResourceDeclaration } from "@lenj/apimachinery";
import type { resourcev1, resourcev1beta1 } from "@lenj/proto/k8s";
import { deviceClass } from "../v1/device-class/index.js";
import { deviceRequestsOf } from "../v1/requests.js";
import { resourceClaim } from "../v1/resource-claim/index.js";
import { resourceClaimTemplate } from "../v1/resource-claim-template/index.js";
import { resourceSlice } from "../v1/resource-slice/index.js";

/** Converts a kind's `spec`. */
interface SpecConversion<Beta, Stored> {
  toStorage(spec: Beta): Stored;
  fromStorage(spec: Stored): Beta;
}

const same: SpecConversion<object, object> = { toStorage: (spec) => spec, fromStorage: (spec) => spec };

const claims: SpecConversion<resourcev1beta1.ResourceClaimSpec, resourcev1.ResourceClaimSpec> = {
  toStorage: (spec) => (spec.devices?.requests ? { ...spec, devices: { ...spec.devices, requests: deviceRequestsOf(spec) } } : spec),
  fromStorage: (spec) => {
    const requests = spec.devices?.requests?.map(({ exactly, ...rest }) => ({ deviceClassName: "", ...rest, ...exactly }));
    return requests ? { ...spec, devices: { ...spec.devices, requests } } : spec;
  },
};

const templates: SpecConversion<resourcev1beta1.ResourceClaimTemplateSpec, resourcev1.ResourceClaimTemplateSpec> = {
  toStorage: (outer) => (outer.spec ? { ...outer, spec: claims.toStorage(outer.spec) } : outer),
  fromStorage: (outer) => (outer.spec ? { ...outer, spec: claims.fromStorage(outer.spec) } : outer),
};

const slices: SpecConversion<resourcev1beta1.ResourceSliceSpec, resourcev1.ResourceSliceSpec> = {
  toStorage: ({ nodeName, allNodes, devices, ...rest }) => ({
    ...rest,
    ...(nodeName && { nodeName }),
    ...(allNodes && { allNodes }),
    ...(devices && { devices: devices.map(({ name, basic }) => ({ name, ...basic })) }),
  }),
  fromStorage: ({ devices, ...rest }) => ({ ...rest, ...(devices && { devices: devices.map(({ name, ...basic }) => ({ name, basic })) }) }),
};

function betaOf(stored: object, version: string, specs: SpecConversion<object, object>): ResourceDeclaration {
  const converting =
    (to: string, convert: (spec: object) => object) =>
    (object: KubernetesObject & { spec?: object }): KubernetesObject => ({
      ...object,
      apiVersion: `resource.k8s.io/${to}`,
      ...(object.spec && { spec: convert(object.spec) }),
    });
  return defineVersion(stored as ResourceDeclaration<never>, version, {
    toStorage: converting("v1", specs.toStorage),
    fromStorage: converting(version, specs.fromStorage),
  });
}

export const betaDeviceResources: readonly ResourceDeclaration[] = [
  ...[deviceClass, resourceClaim, resourceClaimTemplate, resourceSlice].map((stored) => betaOf(stored, "v1beta2", same)),
  betaOf(deviceClass, "v1beta1", same),
  betaOf(resourceClaim, "v1beta1", claims),
  betaOf(resourceClaimTemplate, "v1beta1", templates),
  betaOf(resourceSlice, "v1beta1", slices),
];
