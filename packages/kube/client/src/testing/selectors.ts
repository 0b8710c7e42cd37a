// Selector strings as the fake server evaluates them: labels by the whole grammar, and any path in field selectors.
import { matchesFieldSelector as matches, parseFieldSelector, parseLabelSelector } from "@lenj/apimachinery";
import type { KubeObject } from "../api-client.js";

export function matchesLabelSelector(selector: string | undefined, labels: Readonly<Record<string, string>> = {}): boolean {
  return parseLabelSelector(selector ?? "").matches(labels);
}

/** "metadata.name=web,status.phase!=Failed"; a missing field equals the empty string. */
export function matchesFieldSelector(selector: string | undefined, object: KubeObject): boolean {
  const valueOf = (field: string): string =>
    String(field.split(".").reduce<unknown>((at, step) => (at as Record<string, unknown> | undefined)?.[step], object) ?? "");
  return matches(parseFieldSelector(selector ?? ""), valueOf);
}
