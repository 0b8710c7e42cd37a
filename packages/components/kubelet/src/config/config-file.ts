// Parses and validates the KubeletConfiguration of --config. Unknown and unsupported fields cause warnings, not errors.
// Source: pkg/kubelet/kubeletconfig (codec.go, configfiles.go).
import { parseYAML } from "@lenj/apimachinery/yaml";
import { parseDuration } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import { isIdle, isThreshold } from "../eviction/core/thresholds.js";
import { type KubeletOptions, kubeletFlags, parseTaint, validateOptions } from "../options.js";
import { type ActingField, actingFields, type FieldType, groupFields, idleFields } from "./config-fields.js";

type Group = Readonly<Record<string, unknown>>;

/**
 * Options with what the file of these `bytes` sets where the command line left the default. `warn` hears of fields that mean nothing or
 * do nothing. Throws for a file that is none, or has a value that cannot be; the error names the field.
 */
export function withConfiguration(options: KubeletOptions, bytes: Uint8Array, warn: (message: string) => void): KubeletOptions {
  const { settings, unknown, idle } = readConfiguration(bytes);
  if (unknown.length > 0) {
    const strict = unknown.map((problem) => `strict decoding error: ${problem}`).join(", ");
    warn(`Using lenient decoding as strict decoding failed: ${strict}`);
  }
  for (const field of idle) warn(`${field} has no effect: this kubelet does not support it`);
  const changed = [...settings].filter(([option]) => JSON.stringify(options[option]) === JSON.stringify(defaultOf(option)));
  const result = { ...options, ...Object.fromEntries(changed) } as KubeletOptions;
  const [problem] = validateOptions(result).filter((found) => !validateOptions(options).includes(found));
  if (problem !== undefined) throw new Error(`invalid configuration: ${problem}`);
  return result;
}

export interface Configuration {
  /** By option. */
  readonly settings: ReadonlyMap<keyof KubeletOptions, unknown>;
  /** As a strict reader complains: `unknown field "maxpods"`. */
  readonly unknown: readonly string[];
  /** Paths of fields that ask for something which this kubelet does not do. */
  readonly idle: readonly string[];
}

/** Throws Error that names the field. */
export function readConfiguration(bytes: Uint8Array | string): Configuration {
  const { value, duplicates } = parseYAML(bytes);
  const settings = new Map<keyof KubeletOptions, unknown>();
  const unknown = [...duplicates];
  const idle: string[] = [];
  const { kind, apiVersion, ...fields } = asGroup(value ?? {}, "");
  if (kind === undefined || kind === "") throw new Error("Object 'Kind' is missing: expected a KubeletConfiguration");
  if (apiVersion !== "kubelet.config.k8s.io/v1beta1" || kind !== "KubeletConfiguration") {
    throw new Error(`no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion ?? "")}`);
  }
  const visit = (group: Group, prefix: string): void => {
    for (const [name, given] of Object.entries(group)) {
      const path = `${prefix}${name}`;
      const acting = Object.hasOwn(actingFields, path) ? actingFields[path] : undefined;
      if (given === null) continue;
      if (groupFields.has(path)) visit(asGroup(given, path), `${path}.`);
      else if (acting !== undefined) apply(acting, path, given);
      else if (!Object.hasOwn(idleFields, path)) unknown.push(`unknown field ${JSON.stringify(path)}`);
      else if (!asksForNothing(given, idleFields[path])) idle.push(path);
    }
  };
  const apply = ({ option, type, hasZero }: ActingField, path: string, given: unknown): void => {
    const read = readValue(type, path, given, idle);
    if (hasZero === true || !isZero(read)) settings.set(option, read);
  };
  visit(fields, "");
  return { settings, unknown, idle };
}

function asGroup(value: unknown, path: string): Group {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Group;
  throw mismatch(value, path, "v1beta1.KubeletConfiguration");
}

function mismatch(value: unknown, path: string, type: string): Error {
  const shown = Array.isArray(value) ? "array" : typeof value === "boolean" ? "bool" : typeof value;
  const where = path === "" ? "Go value" : `Go struct field KubeletConfiguration.${path}`;
  return new Error(`json: cannot unmarshal ${shown} into ${where} of type ${type}`);
}

function readValue(type: FieldType, path: string, value: unknown, idle: string[]): unknown {
  const refuse = (): Error => mismatch(value, path, type === "thresholds" ? "map[string]string" : type);
  switch (type) {
    case "string":
      if (typeof value !== "string") throw refuse();
      return value;
    case "bool":
      if (typeof value !== "boolean") throw refuse();
      return value;
    case "int32":
      if (typeof value !== "number" || !Number.isInteger(value)) throw refuse();
      return value;
    case "metav1.Duration":
      if (typeof value !== "string") throw refuse();
      return durationOf(value, path);
    case "[]string":
      if (!Array.isArray(value) || value.some((item) => typeof item !== "string")) throw refuse();
      return value;
    case "[]v1.Taint":
      if (!Array.isArray(value)) throw refuse();
      return value.map((taint, position) => taintText(taint as corev1.Taint | null, `${path}[${position}]`));
    case "[]v1beta1.ShutdownGracePeriodByPodPriority":
      if (!Array.isArray(value)) throw refuse();
      return Object.fromEntries(
        value.map((period: { priority?: number; shutdownGracePeriodSeconds?: number } | null) => [
          String(period?.priority ?? 0),
          String(period?.shutdownGracePeriodSeconds ?? 0),
        ]),
      );
    case "[]v1beta1.MemoryReservation":
      if (!Array.isArray(value)) throw refuse();
      return value
        .map((reservation: { numaNode?: number; limits?: Record<string, unknown> } | null) => {
          const limits = Object.entries(reservation?.limits ?? {}).map(([kind, amount]) => `${kind}=${String(amount)}`);
          return `${reservation?.numaNode ?? 0}:${limits.join()}`;
        })
        .join(";");
    default: {
      const entries = Object.entries(asGroup(value, path));
      const wrong = entries.find(([, amount]) => typeof amount !== "string");
      if (wrong !== undefined) throw mismatch(wrong[1], `${path}.${wrong[0]}`, "string");
      if (path.endsWith("Reserved") && entries.some(([resource]) => resource === "pid")) idle.push(`${path}.pid`);
      return type === "thresholds" ? thresholdsText(entries as [string, string][], path, idle) : value;
    }
  }
}

function durationOf(text: string, path: string): number {
  try {
    return parseDuration(text);
  } catch (cause) {
    throw new Error(`${path}: ${(cause as Error).message}`, { cause });
  }
}

/** In the form of the flag --register-with-taints. */
function taintText(taint: corev1.Taint | null, path: string): string {
  const text = `${taint?.key ?? ""}${taint?.value ? `=${taint.value}` : ""}:${taint?.effect ?? ""}`;
  if (parseTaint(text) === undefined) throw new Error(`${path}: invalid taint: key and effect are required, got ${JSON.stringify(taint)}`);
  return text;
}

/** In the format of --eviction-hard. Warns about unsupported signals unless they are disabled anyway. */
function thresholdsText(entries: readonly (readonly [signal: string, amount: string])[], path: string, idle: string[]): string {
  return entries
    .map(([signal, amount]) => {
      if (!isThreshold(amount)) throw new Error(`${path}.${signal}: ${JSON.stringify(amount)} is neither a quantity nor a percentage`);
      if (isIdle(signal, amount)) idle.push(`${path}.${signal}: ${amount}`);
      return `${signal}<${amount}`;
    })
    .join(",");
}

/** Zero values, and what upstream does by default anyway. */
export function asksForNothing(value: unknown, byDefault: unknown): boolean {
  if (value === byDefault) return true;
  if (typeof value === "boolean") return false;
  if (typeof value === "string" && typeof byDefault === "string" && /^\d/.test(byDefault)) {
    try {
      return parseDuration(value) === 0 || parseDuration(value) === parseDuration(byDefault);
    } catch {
      // Not a duration, so not the default.
      return false;
    }
  }
  return isZero(value);
}

function isZero(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.values(value).every(isZero);
  return value === null || value === 0 || value === "" || value === "0" || value === "0s" || value === false;
}

function defaultOf(option: string): unknown {
  const flag = option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return (kubeletFlags as Readonly<Record<string, { default: unknown }>>)[flag]?.default;
}
