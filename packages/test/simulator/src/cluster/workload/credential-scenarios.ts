// Scenarios about certificates and tokens. Where their end is that they are gone, their past shows what was done before.
import { type KubeObject, resources } from "@lenj/client";
import type { certificatesv1, corev1 } from "@lenj/proto/k8s";
import { certificate } from "@lenj/virtual-world";
import { requestOf } from "../environment/authority.js";
import type { Ledger } from "../environment/ledger.js";
import { scenarioNamespace as namespace, type Scenario, type Thing, thing, unless } from "./scenario.js";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Each of `steps`, by what is lacking without it, was true of the object at some time; now it is gone. */
function afterSteps<T extends KubeObject>(
  id: string,
  ledger: Ledger,
  steps: Readonly<Record<string, (state: T) => boolean>>,
): string | undefined {
  const states = ledger.statesSince<T>(id, Number.NEGATIVE_INFINITY);
  const [lack] = Object.entries(steps).find(([, isDone]) => !states.some(isDone)) ?? [];
  return lack ?? unless(ledger.get(id) === undefined, "is still there");
}

export const credentialsGround: readonly Thing[] = [
  thing(
    resources.configMaps,
    { namespace: "kube-system", name: "kube-apiserver-legacy-service-account-token-tracking" },
    { data: { since: "2000-01-01" } },
  ),
];

export const credentialScenarios: Readonly<Record<string, Scenario>> = {
  "certificate request": {
    things: (id) => {
      const spec = {
        signerName: "kubernetes.io/kube-apiserver-client-kubelet",
        request: base64(requestOf(`system:node:${id}`)),
        usages: ["digital signature", "client auth"],
      };
      return [thing(resources.certificateSigningRequests, { name: id }, { spec })];
    },
    lacks: (id, ledger) =>
      afterSteps<certificatesv1.CertificateSigningRequest>(`CertificateSigningRequest ${id}`, ledger, {
        "was not approved": ({ status }) => String(status?.conditions?.map(({ type }) => type)) === "Approved",
        "was not signed": ({ status }) => status?.certificate === base64(certificate),
      }),
  },

  "legacy token": {
    things: (id) => [
      thing(resources.serviceAccounts, { namespace, name: id }, { secrets: [{ name: id }] }),
      thing(
        resources.secrets,
        { namespace, name: id, annotations: { "kubernetes.io/service-account.name": id } },
        { type: "kubernetes.io/service-account-token", data: { token: base64("text") } },
      ),
    ],
    lacks: (id, ledger) => {
      // A repeated request may create the Secret again after its reference has gone with it. It then counts as made by hand, and stays.
      const account = ledger.get<corev1.ServiceAccount>(`ServiceAccount ${namespace}/${id}`);
      if (account !== undefined && (account.secrets ?? []).length === 0 && ledger.get(`Secret ${namespace}/${id}`) !== undefined)
        return undefined;
      return afterSteps<corev1.Secret>(`Secret ${namespace}/${id}`, ledger, {
        "was not filled": ({ data }) => data?.["ca.crt"] === base64(certificate),
        "was not made invalid": ({ metadata }) => metadata?.labels?.["kubernetes.io/legacy-token-invalid-since"] !== undefined,
      });
    },
  },

  "root certificate": {
    things: (id) => [
      thing(resources.namespaces, { name: id }),
      thing(resources.configMaps, { namespace: id, name: "kube-root-ca.crt" }, { data: { "ca.crt": "another" } }),
    ],
    removes: 1,
    lacks: (id, ledger) =>
      unless(ledger.get<corev1.ConfigMap>(`ConfigMap ${id}/kube-root-ca.crt`)?.data?.["ca.crt"] === certificate, "has not the cluster's"),
  },
};
