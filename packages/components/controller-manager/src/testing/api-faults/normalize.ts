// Objects without what may differ between two correct runs: times, UIDs, versions, generated names and signatures.
import { canonicalJSON, compareStrings } from "@lenj/base";
import type { KubeObject } from "@lenj/client";

/** As upstream, an autoscaler does not write `lastScaleTime` again if that status update fails, nor `desiredReplicas` while it has no metrics. */
const incidental: ReadonlySet<string> = new Set(["resourceVersion", "managedFields", "lastScaleTime", "desiredReplicas"]);
const varying: ReadonlySet<string> = new Set(["token", "creationTime", "nodePort", "clusterIP", "clusterIPs"]);
const time = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const uid = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
/** The api-server's suffixes have no vowels. */
const suffix = /-[bcdfghjklmnpqrstvwxz2456789]{5}"/g;

export function normalize(objects: readonly KubeObject[]): unknown[] {
  const replace = (key: string, value: unknown): unknown => (incidental.has(key) ? undefined : varying.has(key) ? "ANY" : value);
  return objects
    .map((object) => canonicalJSON(JSON.parse(JSON.stringify(object, replace))))
    .map((text) => text.replace(time, "TIME").replace(uid, "UID").replace(suffix, '-SUFFIX"'))
    .sort(compareStrings)
    .map((text) => JSON.parse(text) as unknown);
}
