// Gives every pod its service account, and its containers the account's token.
// Source: plugin/pkg/admission/serviceaccount.
import { delay, type Random } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { mirrorAnnotation } from "../auth/node/graph.js";
import { visitReferences } from "../auth/node/pod-references.js";
import type { KubeObject } from "../auth/ports.js";
import { checkSecrets } from "./mountable-secrets.js";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "./ports.js";
import { forbidPod } from "./refusal.js";

type Pod = KubeObject & corev1.Pod;
type Account = KubeObject & corev1.ServiceAccount;
const mountPath = "/var/run/secrets/kubernetes.io/serviceaccount";
const volumePrefix = "kube-api-access-";
/** One hour and seven seconds: tells a token made here from one that somebody asked for with a round number. */
const expirationSeconds = 3_607;
const suffixAlphabet = "bcdfghjklmnpqrstvwxz2456789";
const serviceAccounts = { group: "", resource: "serviceaccounts" };

/** The controller makes a namespace's default account soon after the namespace: looked for this often before it counts as missing. */
const defaultAccountAttempts = 10;
const retryMs = { least: 100, spread: 100 };

export function serviceAccount({ reader, clock, random }: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const find = async (namespace: string, name: string, signal: AbortSignal): Promise<Account | undefined> => {
    const known = reader.get<Account>(serviceAccounts, namespace, name);
    if (known !== undefined) return known;
    const intervalMs = retryMs.least + random.below(retryMs.spread);
    for (let left = name === "default" ? defaultAccountAttempts : 1; ;) {
      const account = await reader.getFresh<Account>(serviceAccounts, namespace, name, signal);
      left -= 1;
      if (account !== undefined || left === 0) return account;
      await delay(clock, intervalMs, signal);
    }
  };
  const accountOf = async (pod: Pod, namespace: string, signal: AbortSignal): Promise<Account> => {
    const { serviceAccountName: name = "" } = pod.spec ?? {};
    const podName = pod.metadata?.name ?? "";
    if (name === "") throw forbidPod(pod, `no service account specified for pod ${namespace}/${podName}`);
    const account = await find(namespace, name, signal);
    if (account !== undefined) return account;
    const why = `error looking up service account ${namespace}/${name}: serviceaccount ${JSON.stringify(name)} not found`;
    throw forbidPod(pod, why);
  };
  return {
    name: "ServiceAccount",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    admit: async ({ operation, resource, subresource, object, namespace, signal }) => {
      if (operation !== "CREATE" || resource.group !== "" || resource.resource !== "pods" || subresource !== "") return;
      const pod = object as Pod;
      const spec = pod.spec as NonNullable<Pod["spec"]>;
      if (pod.metadata?.annotations?.[mirrorAnnotation] !== undefined) {
        checkMirrorPod(pod);
        return;
      }
      spec.serviceAccountName ||= "default";
      spec.serviceAccount = spec.serviceAccountName;
      const account = await accountOf(pod, namespace, signal);
      if (spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true) mountToken(spec, random);
      if ((spec.imagePullSecrets ?? []).length === 0 && (account.imagePullSecrets ?? []).length > 0)
        spec.imagePullSecrets = [...(account.imagePullSecrets ?? [])];
      checkSecrets(pod, account, "whole");
    },
    // Others may have changed the pod since.
    validate: async ({ operation, resource, subresource, object, namespace, signal }) => {
      const isNew = operation === "CREATE" && subresource === "";
      const isDebugged = operation === "UPDATE" && subresource === "ephemeralcontainers";
      if (resource.group !== "" || resource.resource !== "pods" || !(isNew || isDebugged)) return;
      const pod = object as Pod;
      if (isNew && pod.metadata?.annotations?.[mirrorAnnotation] !== undefined) checkMirrorPod(pod);
      else checkSecrets(pod, await accountOf(pod, namespace, signal), isNew ? "whole" : "ephemeral");
    },
  };
}

/** What the pod would be given is not its maker's to ask for. */
function checkMirrorPod(pod: Pod): void {
  if (pod.spec?.serviceAccountName) throw forbidPod(pod, "a mirror pod may not reference service accounts");
  visitReferences(pod, (resource) => {
    if (resource === "secrets") throw forbidPod(pod, "a mirror pod may not reference secrets");
  });
  for (const { projected } of pod.spec?.volumes ?? []) {
    if ((projected?.sources ?? []).some(({ serviceAccountToken }) => serviceAccountToken !== undefined))
      throw forbidPod(pod, "a mirror pod may not use ServiceAccountToken volume projections");
  }
}

function mountToken(spec: corev1.PodSpec, random: Random): void {
  const known = (spec.volumes ?? []).find((volume) => volume.name?.startsWith(volumePrefix));
  const name =
    known?.name ?? `${volumePrefix}${Array.from({ length: 5 }, () => suffixAlphabet[random.below(suffixAlphabet.length)]).join("")}`;
  let isMounted = false;
  for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    if ((container.volumeMounts ?? []).some((mount) => mount.mountPath === mountPath)) continue;
    container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath }];
    isMounted = true;
  }
  if (isMounted && known === undefined) spec.volumes = [...(spec.volumes ?? []), tokenVolume(name)];
}

function tokenVolume(name: string): corev1.Volume {
  return {
    name,
    projected: {
      defaultMode: 0o644,
      sources: [
        { serviceAccountToken: { expirationSeconds, path: "token" } },
        { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
        { downwardAPI: { items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }] } },
      ],
    },
  };
}
