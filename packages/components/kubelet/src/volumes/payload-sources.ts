// The objects and tokens that a volume's files are made from, fetched from the api-server.

import { decodeBase64, encodeUTF8 } from "@lenj/base/bytes";
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { podNamespace } from "../pods/core/identity.js";
import type { APIObjects, PodTokens } from "../pods/pod-ports.js";
import { type PayloadSources, tokenKey, volumeReferences } from "./core/payload.js";
import type { VolumeRequest } from "./plugin.js";

export interface ContentSources {
  readonly objects: APIObjects;
  readonly tokens: Pick<PodTokens, "token">;
}

export async function payloadSources(
  { objects, tokens }: ContentSources,
  { volume, facts, signal }: VolumeRequest,
): Promise<PayloadSources> {
  const references = volumeReferences(volume);
  const namespace = podNamespace(facts.pod);
  const [configMaps, secrets] = await Promise.all([
    objects.getAll<corev1.ConfigMap>(resources.configMaps, namespace, references.configMaps, signal, facts.pod),
    objects.getAll<corev1.Secret>(resources.secrets, namespace, references.secrets, signal, facts.pod),
  ]);
  const issued = new Map<string, string>();
  for (const projection of references.tokens) issued.set(tokenKey(projection), await tokens.token(facts.pod, projection, signal));
  return {
    ...facts,
    configMap: (name) => configMaps.get(name),
    secret: (name) => secrets.get(name),
    token: (key) => issued.get(key),
    encode: encodeUTF8,
    decodeBase64,
  };
}
