// Why an Ingress does not serve. Pure.
import { resources } from "@lenj/client";
import { suggest } from "@lenj/lab";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { type Cause, warningCauses } from "./cause.js";
import { lastEdit } from "./progress.js";
import { whyService } from "./service.js";
import type { ClusterView } from "./view.js";

/** The most Warning events shown. An Ingress gets one for each unsupported annotation. */
const warningsMax = 10;

/** `view` has the Secrets of the Ingress's namespace. */
export function whyIngress(ingress: networkingv1.Ingress, view: ClusterView): Cause {
  const { metadata, status } = ingress;
  const addresses = (status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname ?? "");
  return {
    code: "state",
    text: `ingress ${metadata?.name ?? ""} has ${addresses.length === 0 ? "no address" : `the address ${addresses.join(", ")}`}`,
    causes: [
      ...(addresses.length === 0 ? [classCause(ingress, view)] : []),
      ...secretCauses(ingress, view),
      ...warningCauses(ingress, view, { max: warningsMax, by: "message", since: () => lastEdit(ingress) }),
      ...backendCauses(ingress, view),
    ],
    notChecked: "whether a request gets through (none was sent)",
  };
}

function classCause({ metadata, spec }: networkingv1.Ingress, view: ClusterView): Cause {
  const classes = view.list<networkingv1.IngressClass>(resources.ingressClasses);
  const name = spec?.ingressClassName ?? metadata?.annotations?.["kubernetes.io/ingress.class"];
  const found = classes.find((one) =>
    name === undefined
      ? one.metadata?.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true"
      : one.metadata?.name === name,
  );
  if (found === undefined) {
    const names = classes.map((one) => one.metadata?.name ?? "");
    return {
      code: "missing",
      text: name === undefined ? "it names no class, and there is no default IngressClass" : `there is no IngressClass ${name}`,
      remedies: [
        `install the controller for its class${names.length === 0 ? "" : `, or set spec.ingressClassName to one of ${names.join(", ")}`}`,
      ],
    };
  }
  const controller = found.spec?.controller ?? "";
  return {
    code: "unreconciled",
    text: `the controller ${controller} of its class ${found.metadata?.name ?? ""} has not published an address`,
    remedies: [
      controller === "lenj.dev/ingress" ? "it starts with the first Ingress; see `lenj logs ingress`" : "check that this controller runs",
    ],
  };
}

function secretCauses({ metadata, spec }: networkingv1.Ingress, view: ClusterView): Cause[] {
  return [...new Set((spec?.tls ?? []).flatMap(({ secretName }) => secretName || []))].flatMap((name) => {
    const secret = view.get<corev1.Secret>(resources.secrets, metadata?.namespace, name);
    if (secret === undefined) return { code: "missing", text: `its TLS Secret ${name} does not exist` };
    const missing = ["tls.crt", "tls.key"].filter((key) => !secret.data?.[key]);
    return missing.length === 0 ? [] : { code: "missing", text: `its TLS Secret ${name} has no ${missing.join(" and no ")}` };
  });
}

function backendCauses({ metadata, spec }: networkingv1.Ingress, view: ClusterView): Cause[] {
  const backends = [spec?.defaultBackend, ...(spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend)];
  return distinctBackends(
    backends.flatMap((backend) => {
      if (backend?.service === undefined)
        return backend === undefined ? [] : [{ code: "unchecked", text: "a resource backend was not checked" }];
      const { name, port } = backend.service;
      return [backendCause(metadata?.namespace, name, port?.name || port?.number, view)];
    }),
  );
}

export const distinctBackends = (causes: readonly Cause[]): Cause[] =>
  causes.length === 0
    ? [{ code: "missing", text: "it has no backend" }]
    : [...new Map(causes.map((cause) => [cause.text, cause])).values()];

/** `port` is the name or the number of a port of the Service. */
export function backendCause(namespace: string | undefined, name: string, port: string | number | undefined, view: ClusterView): Cause {
  const services = view.list<corev1.Service>(resources.services, namespace);
  const service = services.find((one) => one.metadata?.name === name);
  const names = services.map((one) => one.metadata?.name ?? "");
  if (service === undefined) return { code: "missing", text: `its backend Service ${name} does not exist.${suggest(name, names)}` };
  const ports = service.spec?.ports ?? [];
  if (service.spec?.type === "ExternalName" || ports.some((one) => (typeof port === "string" ? one.name : one.port) === port))
    return whyService(service, view);
  const known = ports.map((one) => (one.name ? `${one.port} (${one.name})` : one.port)).join(", ");
  return { code: "missing", text: `its backend Service ${name} has no port ${port}; it has ${known || "none"}` };
}
