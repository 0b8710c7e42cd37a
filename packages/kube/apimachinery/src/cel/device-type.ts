// The variable of expressions that choose devices: device.driver, device.attributes["domain"].name, device.capacity["domain"].name.
// Source: k8s.io/dynamic-resource-allocation cel.
import type { CelType, Environment } from "@lenj/cel";
import { boolType, dynType, mapType, quantityType, stringType, structType } from "@lenj/cel";
import { createEnvironment } from "./environment.js";

/** The limits of a ResourceSlice bound the estimated cost. */
const upTo = (maxElements: number, type: CelType): CelType => ({ ...type, maxElements });
const byName = (value: CelType): CelType => upTo(32, mapType(upTo(32, stringType), value));
const byDomain = (value: CelType): CelType => upTo(32, mapType(upTo(63, stringType), value));

export function createDeviceEnvironment(): Environment {
  const device = structType("kubernetes.DRADevice", {
    driver: upTo(63, stringType),
    allowMultipleAllocations: boolType,
    attributes: byDomain({ ...byName(upTo(64, dynType)), sizesSelections: true }),
    capacity: byDomain(byName(quantityType)),
  });
  return createEnvironment({ variables: { device }, types: [device], hasBindings: true });
}
