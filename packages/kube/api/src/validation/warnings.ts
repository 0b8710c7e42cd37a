// Small building blocks of warnings.
import { type FieldPath, isDNS1123Label, type KubernetesObject, Quantity } from "@lenj/apimachinery";

/** `advice` has a text for each deprecated annotation. */
export function annotationWarnings(
  annotations: Readonly<Record<string, string>> | undefined,
  path: FieldPath,
  advice: Readonly<Record<string, string>>,
): string[] {
  return Object.entries(advice).flatMap(([key, text]) => (annotations?.[key] === undefined ? [] : [`${path.key(key)}: ${text}`]));
}

/** `400m` of memory is usually a typo for `400M`. */
export function fractionalByteWarnings(
  amounts: Readonly<Record<string, string>> | undefined,
  path: FieldPath,
  resources: readonly string[],
): string[] {
  return resources.flatMap((resource) => {
    const text = amounts?.[resource];
    if (text === undefined || Quantity.parse(text).roundUp(0).equals(Quantity.parse(text))) return [];
    return [`${path.key(resource)}: fractional byte value "${text}" is invalid, must be an integer`];
  });
}

/** For an object whose name becomes part of a hostname. */
export function hostnameWarnings({ metadata }: KubernetesObject, usedIn = "Pod names and hostnames"): string[] {
  const problems = isDNS1123Label(metadata?.name ?? "");
  if (problems.length === 0) return [];
  return [
    `metadata.name: this is used in ${usedIn}, which can result in surprising behavior; a DNS label is recommended: [${problems.join(" ")}]`,
  ];
}

/** Warnings on create, and on updates that change the desired state. With `hasName`, a create also gets hostnameWarnings. */
export function specWarnings<T extends KubernetesObject>(
  of: (object: T) => string[],
  { hasName = false } = {},
): { warningsOnCreate(object: T): string[]; warningsOnUpdate(object: T, old: T): string[] } {
  return {
    warningsOnCreate: (object) => [...(hasName ? hostnameWarnings(object) : []), ...of(object)],
    warningsOnUpdate: (object, old) => (object.metadata?.generation === old.metadata?.generation ? [] : of(object)),
  };
}

/** The same warnings for every create and update. */
export function alwaysWarnings<T>(of: (object: T) => string[]): {
  warningsOnCreate(object: T): string[];
  warningsOnUpdate(object: T): string[];
} {
  return { warningsOnCreate: of, warningsOnUpdate: of };
}

/** Collects the warnings of every item, with its path. */
export function warnEach<T>(
  list: readonly T[] | undefined,
  path: FieldPath,
  of: (item: T, path: FieldPath, position: number) => string[],
): string[] {
  return (list ?? []).flatMap((item, position) => of(item, path.index(position), position));
}
