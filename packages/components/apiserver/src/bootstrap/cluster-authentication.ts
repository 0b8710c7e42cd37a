// The ConfigMap kube-system/extension-apiserver-authentication: by it scheduler, controller-manager and extension servers know whose
// certificates and which front proxies to believe. Each api-server adds what it believes itself.
// Source: pkg/controlplane/controller/clusterauthenticationtrust.

import { hasReason } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject, PostStartHook } from "../auth/ports.js";
import { ensureNamespace } from "./system-objects.js";

type ConfigMap = corev1.ConfigMap & KubeObject;

export interface ClusterAuthentication {
  /** PEM; undefined: no client certificates are believed. */
  readonly clientCA: string | undefined;
  readonly requestHeader:
    | {
        readonly clientCA: string;
        readonly allowedNames: readonly string[];
        readonly usernameHeaders: readonly string[];
        readonly uidHeaders?: readonly string[];
        readonly groupHeaders: readonly string[];
        readonly extraHeaderPrefixes: readonly string[];
      }
    | undefined;
}

const namespace = "kube-system";
const name = "extension-apiserver-authentication";
const configMaps = { group: "", resource: "configmaps" } as const;

export function clusterAuthenticationHook(current: () => ClusterAuthentication): PostStartHook {
  return {
    name: "start-cluster-authentication-info-controller",
    isOptional: true,
    repeatMs: 1_000,
    run: async ({ reader, writer, signal }) => {
      const found = reader.get<ConfigMap>(configMaps, namespace, name);
      const data = mergedData(found?.data ?? {}, dataOf(current()));
      if (found === undefined) {
        await ensureNamespace(reader, writer, namespace, signal);
        const object: ConfigMap = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
        await writer.create(configMaps, namespace, object, signal).catch(ignoring(hasReason("AlreadyExists")));
      } else if (Object.entries(data).some(([key, value]) => found.data?.[key] !== value)) {
        await writer.update(configMaps, namespace, { ...found, data } as ConfigMap, signal);
      }
    },
  };
}

function dataOf({ clientCA, requestHeader }: ClusterAuthentication): Record<string, string> {
  return {
    ...(clientCA !== undefined && { "client-ca-file": clientCA }),
    ...(requestHeader !== undefined && {
      "requestheader-client-ca-file": requestHeader.clientCA,
      "requestheader-allowed-names": JSON.stringify(requestHeader.allowedNames),
      "requestheader-extra-headers-prefix": JSON.stringify(requestHeader.extraHeaderPrefixes),
      "requestheader-group-headers": JSON.stringify(requestHeader.groupHeaders),
      ...(requestHeader.uidHeaders?.length && { "requestheader-uid-headers": JSON.stringify(requestHeader.uidHeaders) }),
      "requestheader-username-headers": JSON.stringify(requestHeader.usernameHeaders),
    }),
  };
}

/** What other api-servers published stays: certificates and lists grow. */
export function mergedData(found: Readonly<Record<string, string>>, own: Readonly<Record<string, string>>): Record<string, string> {
  const merged: Record<string, string> = { ...found };
  for (const [key, value] of Object.entries(own)) {
    const before = found[key];
    merged[key] = before === undefined ? value : key.endsWith("-ca-file") ? mergedCertificates(before, value) : mergedList(before, value);
  }
  return merged;
}

function mergedCertificates(before: string, own: string): string {
  const certificates = `${before}\n${own}`.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return `${[...new Set(certificates)].join("\n")}\n`;
}

function mergedList(before: string, own: string): string {
  try {
    return JSON.stringify([...new Set([...(JSON.parse(before) as string[]), ...(JSON.parse(own) as string[])])]);
  } catch {
    return own;
  }
}
