// The fields of a kind configuration (kind.x-k8s.io/v1alpha4). As kind does, Lenj refuses any other. Pure.
import { isRecord } from "@lenj/base";
import { suggest } from "@lenj/lab";

/** A list has the shape of its items. "map" has any keys, and single values. */
type Shape = "value" | "map" | readonly [Shape] | { readonly [field: string]: Shape };

const values = (...fields: string[]): Record<string, Shape> => Object.fromEntries(fields.map((field) => [field, "value"]));

const kubeadmPatches = {
  kubeadmConfigPatches: ["value"],
  kubeadmConfigPatchesJSON6902: [values("group", "version", "kind", "patch")],
} as const;

const cluster: Shape = {
  ...values("name"),
  ...kubeadmPatches,
  nodes: [
    {
      ...values("role", "image"),
      ...kubeadmPatches,
      labels: "map",
      extraMounts: [values("containerPath", "hostPath", "readOnly", "selinuxRelabel", "propagation")],
      extraPortMappings: [values("containerPort", "hostPort", "listenAddress", "protocol")],
    },
  ],
  networking: {
    ...values("ipFamily", "apiServerPort", "apiServerAddress", "podSubnet", "serviceSubnet", "disableDefaultCNI", "kubeProxyMode"),
    dnsSearch: ["value"],
  },
  featureGates: "map",
  runtimeConfig: "map",
  containerdConfigPatches: ["value"],
  containerdConfigPatchesJSON6902: ["value"],
};

/** Throws Error for the first field that is unknown, or has the wrong type. */
export function checkClusterShape(value: unknown, shape = cluster, path = ""): void {
  if (value === null || value === undefined) return;
  if (shape === "value") {
    if (typeof value === "object") throw new Error(`${path} must be a string, a number or a boolean`);
  } else if (Array.isArray(shape)) {
    if (!Array.isArray(value)) throw new Error(`${path} must be a list`);
    for (const [index, item] of value.entries()) checkClusterShape(item, shape[0], `${path}[${index}]`);
  } else {
    if (!isRecord(value)) throw new Error(`${path} must be a mapping`);
    const fields = new Map<string, Shape>(Object.entries(shape === "map" ? values(...Object.keys(value)) : shape));
    for (const [key, item] of Object.entries(value)) {
      const [own, field] = [path === "" ? key : `${path}.${key}`, fields.get(key)];
      if (field === undefined) throw new Error(`unknown field ${own}.${suggest(key, fields.keys())}`);
      checkClusterShape(item, field, own);
    }
  }
}
