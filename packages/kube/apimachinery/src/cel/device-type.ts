// The variable of expressions that choose devices: device.driver, device.attributes["domain"].name, device.capacity["domain"].name.
// Source: k8s.io/dynamic-resource-allocation cel.
import type { Environment } from "@lenj/cel";
import { boolType, dynType, mapType, quantityType, stringType, structType } from "@lenj/cel";
import { createEnvironment } from "./environment.js";

export function createDeviceEnvironment(): Environment {
  const device = structType("kubernetes.DRADevice", {
    driver: stringType,
    allowMultipleAllocations: boolType,
    attributes: mapType(stringType, mapType(stringType, dynType)),
    capacity: mapType(stringType, mapType(stringType, quantityType)),
  });
  return createEnvironment({ variables: { device }, types: [device] });
}
