// Devices as the expressions that choose them see them.
// Source: k8s.io/dynamic-resource-allocation cel.
import {
  compile,
  createDeviceEnvironment,
  createEnvironment,
  MapValue,
  type Program,
  stringType,
  toValue,
  type Value,
} from "@lenj/apimachinery/cel";
import { getOrInsert } from "@lenj/base";
import type { resourcev1 } from "@lenj/proto/k8s";

const environment = createDeviceEnvironment();
const textEnvironment = createEnvironment({ variables: { text: stringType } });
const toVersion = compile("semver(text)", textEnvironment);
const toQuantity = compile("quantity(text)", textEnvironment);
const costMax = 1_000_000;

/** A domain that the device has nothing of is there all the same, and empty. */
class Domains extends MapValue {
  constructor(readonly domains: ReadonlyMap<string, Readonly<Record<string, unknown>>>) {
    super();
  }

  override get size(): number {
    return this.domains.size;
  }

  get(key: Value): Value | undefined {
    return typeof key === "string" ? toValue(this.domains.get(key) ?? {}) : undefined;
  }

  /** Only `in` tells that a domain is missing. */
  override has(key: Value): boolean {
    return this.domains.has(key as string);
  }

  keys(): Iterable<Value> {
    return this.domains.keys();
  }
}

const programs = new Map<string, Program>();
const programsMax = 1_000;

function programOf(expression: string): Program {
  return getOrInsert(programs, expression, () => {
    if (programs.size >= programsMax) programs.clear();
    return compile(expression, environment);
  });
}

/** Throws what the expression is wrong about. */
export function selectsDevice(expression: string, driver: string, device: resourcev1.Device): boolean {
  const attributes = byDomain(driver, device.attributes, valueOf);
  const capacity = byDomain(driver, device.capacity, ({ value }) => evaluate(toQuantity, String(value)));
  const data = { device: { driver, allowMultipleAllocations: device.allowMultipleAllocations === true, attributes, capacity } };
  const { value, error } = programOf(expression).evaluate(data, costMax);
  if (error !== undefined) throw error;
  if (typeof value === "string") throw new Error(notBoolean("string", "native conversion from string to 'bool'"));
  if (typeof value === "bigint") throw new Error(notBoolean("int", "type conversion from 'int' to bool"));
  return value === true;
}

function notBoolean(type: string, conversion: string): string {
  return `CEL result of type ${type} could not be converted to bool: unsupported ${conversion}`;
}

function byDomain<T>(driver: string, fields: Readonly<Record<string, T>> | undefined, read: (field: T) => unknown): Domains {
  const domains = new Map<string, Record<string, unknown>>();
  for (const [name, field] of Object.entries(fields ?? {})) {
    const slash = name.indexOf("/");
    const domain = slash < 0 ? driver : name.slice(0, slash);
    domains.set(domain, { ...domains.get(domain), [name.slice(slash + 1)]: read(field) });
  }
  return new Domains(domains);
}

function valueOf({ int, bool, string, version }: resourcev1.DeviceAttribute): unknown {
  if (version !== undefined) return evaluate(toVersion, version);
  return int === undefined ? (bool ?? string) : BigInt(int);
}

function evaluate(program: Program, text: string): Value | undefined {
  const { value, error } = program.evaluate({ text });
  if (error !== undefined) throw error;
  return value;
}
