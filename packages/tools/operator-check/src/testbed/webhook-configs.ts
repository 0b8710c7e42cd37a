// The webhooks that a setup declares, for admission and for conversion. Pure.
import type { KubeObject } from "@lenj/client";
import type { admissionregistrationv1, apiextensionsv1, appsv1, corev1 } from "@lenj/proto/k8s";
import { formatName, nameOf, ofKind, workloadsOf } from "./objects.js";

type ClientConfig = admissionregistrationv1.WebhookClientConfig;
export type ServiceReference = NonNullable<ClientConfig["service"]>;

export const isWebhookConfiguration = ({ kind = "" }: KubeObject): boolean => /^(Mutating|Validating)WebhookConfiguration$/.test(kind);

/** Replaces the client configuration of each webhook that names a Service. Undefined removes the webhook. */
export function mapWebhooks(object: KubeObject, replace: (service: ServiceReference) => ClientConfig | undefined): KubeObject {
  const map = <T extends { clientConfig?: ClientConfig | undefined }>(webhook: T): T[] => {
    if (!webhook.clientConfig?.service) return [webhook];
    const clientConfig = replace(webhook.clientConfig.service);
    return clientConfig === undefined ? [] : [{ ...webhook, clientConfig }];
  };
  if (isWebhookConfiguration(object))
    return {
      ...object,
      webhooks: ((object as admissionregistrationv1.ValidatingWebhookConfiguration).webhooks ?? []).flatMap(map),
    } as KubeObject;
  const { kind, spec } = object as apiextensionsv1.CustomResourceDefinition;
  if (kind !== "CustomResourceDefinition" || !spec?.conversion?.webhook) return object;
  const [webhook] = map(spec.conversion.webhook);
  return { ...object, spec: { ...spec, conversion: webhook ? { strategy: "Webhook", webhook } : { strategy: "None" } } } as KubeObject;
}

/** The workloads that a Service selects, and the port of their pods, as far as the setup says. */
export function backendOf(
  objects: readonly KubeObject[],
  reference: ServiceReference,
): { workloads: appsv1.Deployment[]; port: number | undefined } {
  const { selector, ports } =
    ofKind<corev1.Service>(objects, "Service").find((one) => formatName(nameOf(one)) === formatName(reference))?.spec ?? {};
  const workloads = workloadsOf(objects).filter(
    ({ spec }) => selector && Object.entries(selector).every(([key, value]) => spec?.template?.metadata?.labels?.[key] === value),
  );
  const served = ports?.find(({ port }) => port === (reference.port ?? 443));
  const target = served?.targetPort ?? served?.port;
  const named = workloads.flatMap(({ spec }) => spec?.template?.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  return { workloads, port: typeof target === "string" ? named.find(({ name }) => name === target)?.containerPort : target };
}
