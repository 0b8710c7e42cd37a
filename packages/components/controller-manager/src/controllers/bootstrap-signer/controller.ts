// Signs what `kubeadm join` reads before it trusts anybody: the ConfigMap cluster-info, once by each bootstrap token that may sign.
// Source: pkg/controller/bootstrap/bootstrapsigner.go.

import { decodeBase64, decodeUTF8, encodeBase64URL } from "@lenj/base/bytes";
import { hmacSHA256 } from "@lenj/base/hash";
import { resources } from "@lenj/client";
import { defineController, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import { parseTime } from "../../core/time.js";

const TOKEN_TYPE = "bootstrap.kubernetes.io/token";
const SIGNATURE_PREFIX = "jws-kubeconfig-";
const signed = { namespace: "kube-public", name: "cluster-info" } as const;
const signedKey = `${signed.namespace}/${signed.name}`;

export interface ObservedClusterInfo {
  readonly object: corev1.ConfigMap;
  readonly secrets: readonly corev1.Secret[];
  readonly nowMs: number;
}

export function planSignatures({ object, secrets, nowMs }: ObservedClusterInfo): Plan {
  const { kubeconfig } = object.data ?? {};
  if (kubeconfig === undefined) return {};
  const others = Object.entries(object.data ?? {}).filter(([key]) => !key.startsWith(SIGNATURE_PREFIX));
  const signatures = secrets.flatMap((secret) => {
    const token = signingToken(secret, nowMs);
    return token === undefined ? [] : [[`${SIGNATURE_PREFIX}${token.id}`, detachedSignature(kubeconfig, token)]];
  });
  const data = Object.fromEntries([...others, ...signatures]) as Record<string, string>;
  if (isSameJSON(data, object.data)) return {};
  const next: corev1.ConfigMap = { ...object, data };
  return {
    actions: [{ verb: "update", resource: resources.configMaps, object: next, because: "its content or the signing tokens changed" }],
  };
}

interface SigningToken {
  readonly id: string;
  readonly secret: string;
}

function signingToken({ metadata, data }: corev1.Secret, nowMs: number): SigningToken | undefined {
  const read = (key: string): string => decodeUTF8(decodeBase64(data?.[key] ?? ""));
  const [id, secret, expiration] = [read("token-id"), read("token-secret"), read("expiration")];
  const isUsable =
    /^[a-z0-9]{6}$/.test(id) && metadata?.name === `bootstrap-token-${id}` && secret !== "" && read("usage-bootstrap-signing") === "true";
  const isOver = expiration !== "" && !((parseTime(expiration) ?? Number.NaN) > nowMs);
  return isUsable && !isOver ? { id, secret } : undefined;
}

/** A JSON web signature without what it signs. Source: RFC 7515, appendix F. */
function detachedSignature(content: string, { id, secret }: SigningToken): string {
  const header = encodeBase64URL(JSON.stringify({ alg: "HS256", kid: id }));
  return `${header}..${encodeBase64URL(hmacSHA256(secret, `${header}.${encodeBase64URL(content)}`))}`;
}

export function createBootstrapSigner(context: ControllerContext): Controller {
  const configMaps = context.informers.informer<corev1.ConfigMap>(resources.configMaps, {
    namespace: signed.namespace,
    fieldSelector: `metadata.name=${signed.name}`,
  });
  const secrets = context.informers.informer<corev1.Secret>(resources.secrets, { fieldSelector: `type=${TOKEN_TYPE}` });
  const always = (): readonly string[] => [signedKey];
  return defineController(context, {
    apiVersion: "v1",
    kind: "ConfigMap",
    name: "bootstrap_signer_queue",
    component: "bootstrap-signer",
    resource: resources.configMaps,
    watches: [watch(configMaps, always), watch(secrets, always)],
    observe: (name) => {
      const object = configMaps.lister.getByKey(name);
      return object === undefined ? undefined : { object, secrets: secrets.lister.list("kube-system"), nowMs: context.clock.wallMs() };
    },
    plan: planSignatures,
  });
}
