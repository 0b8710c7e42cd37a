// Who owns which field is more than half of what most objects take in memory, and it is the same for all that one client makes alike:
// cached objects share it.
//
// S1. What is shared never changes, as all that is cached.
import type { KubernetesObject } from "@lenj/apimachinery";

/** Sets kept at most; past it all are forgotten, and objects that have them keep them. */
const setsMax = 1_000;
/** Longer ones belong to one object mostly. */
const textLengthMax = 16 * 1_024;

const byText = new Map<string, object>();
const shared = new WeakSet<object>();

/** Puts shared sets in place of equal ones. */
export function shareFields({ metadata }: KubernetesObject): void {
  for (const entry of metadata?.managedFields ?? []) {
    const { fieldsV1 } = entry;
    if (typeof fieldsV1 !== "object" || fieldsV1 === null || shared.has(fieldsV1)) continue;
    const text = JSON.stringify(fieldsV1);
    if (text.length > textLengthMax) continue;
    const known = byText.get(text);
    if (known !== undefined) {
      entry.fieldsV1 = known as typeof fieldsV1;
      continue;
    }
    if (byText.size >= setsMax) byText.clear();
    byText.set(text, fieldsV1);
    shared.add(fieldsV1);
  }
}
