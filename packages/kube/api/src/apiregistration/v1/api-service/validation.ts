// Source: k8s.io/kube-aggregator pkg/apis/apiregistration/validation.

import { type FieldError, FieldPath, invalid, isDNS1035Label, isDNS1123Subdomain, required } from "@lenj/apimachinery";
import { decodeBase64 } from "@lenj/base/bytes";
import type { apiregistrationv1 } from "@lenj/proto/k8s";
import { checkEach, checkOptionalOneOf, checkRule } from "../../../validation/checks.js";

const groupPriorityMax = 20_000;
const versionPriorityMax = 1_000;

export function validateAPIService({ metadata, spec }: apiregistrationv1.APIService): FieldError[] {
  const path = FieldPath.of("spec");
  const { group = "", version = "", groupPriorityMinimum = 0, versionPriority = 0, service, caBundle, insecureSkipTLSVerify } = spec ?? {};
  const errors: FieldError[] = [];
  const name = metadata?.name ?? "";
  if (name !== "" && name !== `${version}.${group}`)
    errors.push(invalid("metadata.name", name, `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(`${version}.${group}`)}`));
  if (group !== "") errors.push(...checkRule(group, path.child("group"), isDNS1123Subdomain));
  else if (version !== "v1") errors.push(required(path.child("group"), "only v1 may have an empty group and it better be legacy kube"));
  errors.push(...checkRule(version, path.child("version"), isDNS1035Label));
  if (groupPriorityMinimum <= 0 || groupPriorityMinimum > groupPriorityMax)
    errors.push(invalid(path.child("groupPriorityMinimum"), groupPriorityMinimum, "must be positive and less than 20000"));
  if (versionPriority <= 0 || versionPriority > versionPriorityMax)
    errors.push(invalid(path.child("versionPriority"), versionPriority, "must be positive and less than 1000"));
  const skips = path.child("insecureSkipTLSVerify");
  if (service === undefined) {
    if (caBundle)
      errors.push(invalid(path.child("caBundle"), `${decodeBase64(caBundle).length} bytes`, "local APIServices may not have a caBundle"));
    if (insecureSkipTLSVerify) errors.push(invalid(skips, true, "local APIServices may not have insecureSkipTLSVerify"));
    return errors;
  }
  if (!service.namespace) errors.push(required(path.child("service", "namespace")));
  if (!service.name) errors.push(required(path.child("service", "name")));
  const { port = 443 } = service;
  if (port < 1 || port > 65_535)
    errors.push(invalid(path.child("service", "port"), port, "port is not valid: must be between 1 and 65535, inclusive"));
  if (insecureSkipTLSVerify && caBundle) errors.push(invalid(skips, true, "may not be true if caBundle is present"));
  return errors;
}

export function validateAPIServiceStatus({ status }: apiregistrationv1.APIService): FieldError[] {
  return checkEach(status?.conditions, FieldPath.of("status", "conditions"), (condition, at) =>
    checkOptionalOneOf(condition.status ?? "", at.child("status"), ["True", "False", "Unknown"]),
  );
}
