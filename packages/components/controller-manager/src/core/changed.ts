import { applyMergePatch, type JSONValue } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";

/** The object as a merge patch would leave it: for controllers that may update it, but not patch it. */
export function changed<T extends KubeObject>(object: T, change: object): T {
  return applyMergePatch(object as JSONValue, change as JSONValue) as T;
}
