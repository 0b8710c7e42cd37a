// PodTopologySpreadArgs of the configuration file. Source: pkg/scheduler/apis/config/validation.
import type { corev1 } from "@lenj/proto/k8s";
import { fieldsOf } from "../../config/configuration-fields.js";
import type { Plugin } from "../../core/framework.js";
import { systemDefaults } from "./constraints.js";
import { createPodTopologySpread } from "./pod-topology-spread.js";

const fields = ["topologyKey", "maxSkew", "minDomains", "whenUnsatisfiable", "matchLabelKeys", "nodeAffinityPolicy", "nodeTaintsPolicy"];

export function parsePodTopologySpread(args: unknown, path: string): Plugin {
  const { defaultingType = "System", defaultConstraints = [] } = fieldsOf(args, path, [
    ...["apiVersion", "kind"],
    ...["defaultingType", "defaultConstraints"],
  ]);
  if (!Array.isArray(defaultConstraints)) throw new Error(`${path}.defaultConstraints: must be a list`);
  if (defaultingType !== "System" && defaultingType !== "List")
    throw new Error(`${path}.defaultingType: ${JSON.stringify(defaultingType)} must be System or List`);
  if (defaultingType === "System") {
    if (defaultConstraints.length > 0) throw new Error(`${path}.defaultingType: "System" when .defaultConstraints are not empty`);
    return createPodTopologySpread(systemDefaults) as Plugin;
  }
  const constraints = defaultConstraints.map((one, position) => parseConstraint(one, `${path}.defaultConstraints[${position}]`));
  const kindOf = ({ topologyKey, whenUnsatisfiable }: corev1.TopologySpreadConstraint): string => `{${topologyKey}, ${whenUnsatisfiable}}`;
  const twice = constraints.findIndex((one, position) => constraints.findIndex((other) => kindOf(other) === kindOf(one)) < position);
  if (twice >= 0)
    throw new Error(
      `${path}.defaultConstraints[${twice}]: ${kindOf(constraints[twice] as corev1.TopologySpreadConstraint)} is a duplicate`,
    );
  return createPodTopologySpread(constraints) as Plugin;
}

function parseConstraint(value: unknown, path: string): corev1.TopologySpreadConstraint {
  if (typeof value === "object" && value !== null && "labelSelector" in value)
    throw new Error(`${path}.labelSelector: constraint must not define a selector, as they deduced for each pod`);
  const constraint = fieldsOf(value, path, fields) as Partial<corev1.TopologySpreadConstraint>;
  const { maxSkew = 0, topologyKey = "", whenUnsatisfiable = "" } = constraint;
  if (!(maxSkew > 0)) throw new Error(`${path}.maxSkew: not in valid range (0, inf)`);
  if (topologyKey === "") throw new Error(`${path}.topologyKey: can not be empty`);
  if (whenUnsatisfiable !== "DoNotSchedule" && whenUnsatisfiable !== "ScheduleAnyway")
    throw new Error(`${path}.whenUnsatisfiable: ${JSON.stringify(whenUnsatisfiable)} must be DoNotSchedule or ScheduleAnyway`);
  return constraint as corev1.TopologySpreadConstraint;
}
