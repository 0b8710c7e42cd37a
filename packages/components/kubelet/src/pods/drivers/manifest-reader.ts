// Reads one file of --pod-manifest-path as the api-server would read the pod: decoded, defaulted, validated.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { adoptAppArmorAnnotations, setPodDefaults, validatePodAsStored } from "@lenj/api";
import { formatFieldError } from "@lenj/apimachinery";
import { createSchemaRegistry, decode } from "@lenj/apimachinery/schema";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { invariant } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { apiReference, placeStaticPod } from "../core/static-pod.js";

const schemas = createSchemaRegistry(loadSchemaTable());

/** Rejects when the file has no pod that this node may run; the message says why. */
export async function readStaticPod(file: string, nodeName: string): Promise<corev1.Pod> {
  const written = parseYAML(await readFile(file)).value as corev1.Pod | null;
  if (written?.kind !== "Pod" || written.apiVersion !== "v1") throw new Error("the file does not contain a Pod of v1");
  if ((written.metadata?.name ?? "") === "") throw new Error("invalid pod: name is needed for the pod");
  // Of the text as it stands, so that new defaults do not make a new pod.
  const hash = createHash("md5").update(`host:${nodeName}file:${file}`).update(JSON.stringify(written)).digest("hex");
  const schema = schemas.kind({ group: "", version: "v1", kind: "Pod" });
  invariant(schema !== undefined, () => "the schema table has no Pod");
  const decoded = decode(schema, written).object as corev1.Pod;
  setPodDefaults(decoded);
  adoptAppArmorAnnotations(decoded);
  const pod = placeStaticPod(decoded, { file, nodeName, hash, nowMs: Date.now() });
  const errors = validatePodAsStored(pod);
  if (errors.length > 0) throw new Error(`invalid pod: ${errors.map(formatFieldError).join(", ")}`);
  const reference = apiReference(pod);
  if (reference !== undefined) throw new Error(`static pods may not reference ${reference}`);
  return pod;
}
