// The arguments and the environment of an operator outside the cluster, from its Deployment. Pure.
import { posix } from "node:path";
import type { KubeObject } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { nameOf, ofKind } from "../testbed/objects.js";

export interface OperatorProcess {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Files from ConfigMaps that the arguments or variables name, by their new names. */
  readonly files: ReadonlyMap<string, string>;
}

/** Values that differ outside a pod, by a pattern for `--flag=value` or `VARIABLE=value`. */
const replacements: readonly (readonly [RegExp, string])[] = [
  [/webhook.*port=\d+$/i, "$(WEBHOOK_PORT)"],
  [/cert.?(path|dir)=\//i, "$(WEBHOOK_CERT_DIR)"],
  [/^(?!.*webhook).*=(0\.0\.0\.0|127\.0\.0\.1|localhost)?:\d+$/i, "127.0.0.1:$(FREE_PORT)"],
];

export function deriveProcess(workload: appsv1.Deployment | undefined, setup: readonly KubeObject[], filePrefix: string): OperatorProcess {
  const pod = workload?.spec?.template?.spec;
  const container = pod?.containers?.find(({ name }) => name !== "kube-rbac-proxy");
  const { namespace, name: podName } = nameOf(workload ?? {});
  const dataOf = (name?: string): Record<string, string> =>
    ofKind<corev1.ConfigMap>(setup, "ConfigMap").find((one) => nameOf(one).name === name)?.data ?? {};
  const mounted = new Map(
    (container?.volumeMounts ?? []).flatMap(({ name, mountPath, subPath }) =>
      Object.entries(dataOf(pod?.volumes?.find((volume) => volume.name === name)?.configMap?.name))
        .filter(([key]) => (subPath || key) === key)
        .map(([key, text]) => [posix.join(mountPath, subPath ? "" : key), text] as const),
    ),
  );
  const files = new Map<string, string>();
  const localize = (name: string, value: string): string => {
    const text = mounted.get(posix.join("/", value));
    if (text === undefined) return replacements.find(([pattern]) => pattern.test(`${name}=${value}`))?.[1] ?? value;
    const file = `${filePrefix}${posix.basename(value)}`;
    files.set(file, text);
    return file;
  };
  const args = [...(container?.command ?? []).slice(1), ...(container?.args ?? [])].map(String).map((arg, index, all) => {
    const [, flag, value = ""] = /^(-[^=]+)=(.*)$/s.exec(arg) ?? [];
    return flag === undefined ? localize(all[index - 1] ?? "", arg) : `${flag}=${localize(flag, value)}`;
  });
  const podFields: Record<string, string | undefined> = {
    "metadata.namespace": namespace,
    "metadata.name": podName,
    "spec.serviceAccountName": pod?.serviceAccountName,
    "status.podIP": "127.0.0.1",
  };
  const env: Record<string, string> = Object.assign(
    {},
    ...(container?.envFrom ?? []).map(({ configMapRef }) => dataOf(configMapRef?.name)),
  );
  for (const { name, value, valueFrom } of container?.env ?? []) {
    const { fieldRef, configMapKeyRef: key } = valueFrom ?? {};
    const text = valueFrom ? (podFields[fieldRef?.fieldPath ?? ""] ?? dataOf(key?.name)[key?.key ?? ""]) : String(value ?? "");
    if (text !== undefined) env[name] = localize(name, text);
  }
  return { args, env, files };
}
