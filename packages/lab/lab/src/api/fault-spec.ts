// Reads a fault that a client names by text, so that the SDKs need no change for a new fault. Pure.
import { expectationOf, type Fault, type FaultType, type FieldParameter, faultTypes, parametersOf, qualifyTarget } from "@lenj/faults";
import type { FaultSpec } from "@lenj/proto/lab";
import { LabError, unknownName } from "./errors.js";
import { readParameter } from "./fault-text.js";

const duration: FieldParameter = { name: "for", field: "durationMs", unit: "duration", example: "10s", help: "" };

/** `oneWay`, `one-way` and `one_way` are the same. */
const normalized = (name: string): string => name.replace(/[-_]/g, "").toLowerCase();

export function readFaultType(name: string): FaultType {
  const type = faultTypes.find((known) => known === name);
  if (type === undefined) throw unknownName("fault", name, faultTypes);
  return type;
}

/** LabService validates the result. */
export function readFaultSpec(spec: FaultSpec): { readonly fault: Fault; readonly durationMs?: number } {
  const type = readFaultType(spec.type);
  const parameters = [...parametersOf(type), duration];
  const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid ${type} fault: ${reason}`);
  const qualify = (target: string): string => qualifyTarget(target, spec.namespace || undefined);
  const entries = Object.entries(spec.parameters).map(([name, text]) => {
    const parameter = parameters.find((known) => normalized(known.name) === normalized(name));
    if (parameter === undefined) throw invalid(`unknown parameter ${name}: must be one of ${parameters.map((one) => one.name).join(", ")}`);
    const value = readParameter(parameter, parameter.field === "from" ? text.split(",").map(qualify).join() : text);
    if (value === undefined) throw invalid(`${name} must be ${expectationOf(parameter)}`);
    return [parameter.field, value] as const;
  });
  const { durationMs, ...values } = Object.fromEntries(entries);
  return { fault: { ...values, type, target: qualify(spec.target) } as Fault, ...(typeof durationMs === "number" && { durationMs }) };
}
