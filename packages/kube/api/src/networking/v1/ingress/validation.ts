// Hosts, paths and backends of an Ingress. Source: pkg/apis/networking/validation.
import {
  type FieldError,
  FieldPath,
  invalid,
  isDNS1035Label,
  isDNS1123Label,
  isDNS1123Subdomain,
  isPathSegmentName,
  isPortName,
  isPortNumber,
  isWildcardDNS1123Subdomain,
  required,
} from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { isLenientIP } from "../../../validation/addresses.js";
import { checkEach, checkOptionalOneOf, checkOptionalRule, checkRequiredRule, checkRule } from "../../../validation/checks.js";

/** What servers take for another path than the one that is written. */
const ambiguousParts = ["//", "/./", "/../", "%2f", "%2F"];
const ambiguousEnds = ["/..", "/."];

export function validateIngress({ spec }: networkingv1.Ingress): FieldError[] {
  const path = FieldPath.of("spec");
  const { rules = [], defaultBackend, tls, ingressClassName } = spec ?? {};
  const errors =
    rules.length === 0 && defaultBackend === undefined
      ? [invalid(path, undefined, "either `defaultBackend` or `rules` must be specified")]
      : [];
  return [
    ...errors,
    ...(defaultBackend === undefined ? [] : validateBackend(defaultBackend, path.child("defaultBackend"))),
    ...checkEach(rules, path.child("rules"), validateRule),
    ...checkEach(tls, path.child("tls"), ({ hosts, secretName }, at) => [
      ...checkEach(hosts, at.child("hosts"), validateHost),
      ...checkOptionalRule(secretName, at.child("secretName"), isDNS1123Subdomain),
    ]),
    ...(ingressClassName === undefined ? [] : checkRule(ingressClassName, path.child("ingressClassName"), isDNS1123Subdomain)),
  ];
}

export function validateNewIngress(ingress: networkingv1.Ingress): FieldError[] {
  const key = "kubernetes.io/ingress.class";
  const annotation = ingress.metadata?.annotations?.[key];
  const name = ingress.spec?.ingressClassName;
  const isOneClass = annotation === undefined || name === undefined || annotation === name;
  const path = FieldPath.of("annotations", key);
  return [
    ...validateIngress(ingress),
    ...(isOneClass ? [] : [invalid(path, annotation, "must match `ingressClassName` when both are specified")]),
  ];
}

function validateHost(host: string, path: FieldPath): FieldError[] {
  return checkRule(host, path, host.includes("*") ? isWildcardDNS1123Subdomain : isDNS1123Subdomain);
}

function validateRule({ host, http }: networkingv1.IngressRule, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  if (host && isLenientIP(host)) errors.push(invalid(path.child("host"), host, "must be a DNS name, not an IP address"));
  if (host) errors.push(...validateHost(host, path.child("host")));
  if (http === undefined) return errors;
  const paths = path.child("http", "paths");
  return [...errors, ...((http.paths ?? []).length === 0 ? [required(paths)] : []), ...checkEach(http.paths, paths, validatePath)];
}

function validatePath({ path = "", pathType, backend }: networkingv1.HTTPIngressPath, at: FieldPath): FieldError[] {
  if (pathType === undefined) return [required(at.child("pathType"), "pathType must be specified")];
  const place = at.child("path");
  const errors = checkOptionalOneOf(pathType, at.child("pathType"), ["Exact", "ImplementationSpecific", "Prefix"]);
  const isExplained = pathType === "Exact" || pathType === "Prefix";
  if (!path.startsWith("/") && (isExplained || (path !== "" && pathType === "ImplementationSpecific")))
    errors.push(invalid(place, path, "must be an absolute path"));
  if (isExplained)
    errors.push(
      ...ambiguousParts.filter((part) => path.includes(part)).map((part) => invalid(place, path, `must not contain '${part}'`)),
      ...ambiguousEnds.filter((end) => path.endsWith(end)).map((end) => invalid(place, path, `cannot end with '${end}'`)),
    );
  return [...errors, ...validateBackend(backend ?? {}, at.child("backend"))];
}

function validateBackend({ service, resource }: networkingv1.IngressBackend, path: FieldPath): FieldError[] {
  if (service !== undefined && resource !== undefined) return [invalid(path, "", "cannot set both resource and service backends")];
  if (resource !== undefined) {
    const at = path.child("resource");
    return [
      ...(resource.apiGroup === undefined ? [] : checkRule(resource.apiGroup, at.child("apiGroup"), isDNS1123Subdomain)),
      ...checkRequiredRule(resource.kind, at.child("kind"), isPathSegmentName),
      ...checkRequiredRule(resource.name, at.child("name"), isPathSegmentName),
    ];
  }
  if (service === undefined) return [invalid(path, "", "resource or service backend is required")];
  const at = path.child("service");
  const { name: portName, number } = service.port ?? {};
  return [
    ...checkRequiredRule(service.name, at.child("name"), hasFeature("RelaxedServiceNameValidation") ? isDNS1123Label : isDNS1035Label),
    ...(portName && number
      ? [invalid(path, "", "cannot set both port name & port number")]
      : portName
        ? checkRule(portName, at.child("port", "name"), isPortName)
        : number
          ? isPortNumber(number).map((message) => invalid(at.child("port", "number"), number, message))
          : [required(path, "port name or number is required")]),
  ];
}
