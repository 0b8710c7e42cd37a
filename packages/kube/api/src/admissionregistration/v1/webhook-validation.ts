// Webhook configurations. What old objects were allowed, changes of them still are.
// Source: pkg/apis/admissionregistration/validation.
import {
  duplicate,
  type FieldError,
  FieldPath,
  invalid,
  isDNS1035Label,
  isDNS1123Subdomain,
  required,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { checkEach, checkOptionalOneOf, checkRule } from "../../validation/checks.js";
import { checkWebhookService, checkWebhookURL } from "../../validation/webhook.js";
import { checkMatchConditions, checkMatchRule, failurePolicies, matchPolicies } from "./matching-validation.js";

type Webhook = admissionregistrationv1.ValidatingWebhook & Pick<admissionregistrationv1.MutatingWebhook, "reinvocationPolicy">;
interface Configuration {
  readonly webhooks?: readonly Webhook[] | undefined;
}

const harmless = ["None", "NoneOnDryRun"];
const reviewVersions = ["v1", "v1beta1"];
const root = FieldPath.of("webhooks");

/** What a stored configuration may keep. */
interface Leniency {
  readonly sideEffects: boolean;
  readonly reviewVersions: boolean;
  readonly names: boolean;
  readonly labelValues: boolean;
}

const strict: Leniency = { sideEffects: false, reviewVersions: false, names: false, labelValues: false };

export function validateWebhooks({ webhooks = [] }: Configuration, old?: Configuration): FieldError[] {
  const lenient = old === undefined ? strict : leniencyOf(old.webhooks ?? []);
  const names = webhooks.map(({ name }) => name);
  return checkEach(webhooks, root, (webhook, path, i) => [
    ...checkWebhook(webhook, path, lenient),
    ...checkReviewVersions(webhook.admissionReviewVersions ?? [], path.child("admissionReviewVersions"), lenient),
    ...(webhook.name && names.indexOf(webhook.name) < i && !lenient.names ? [duplicate(path.child("name"), webhook.name)] : []),
  ]);
}

function leniencyOf(webhooks: readonly Webhook[]): Leniency {
  const selectors = webhooks.flatMap(({ namespaceSelector, objectSelector }) => [namespaceSelector, objectSelector]);
  return {
    sideEffects: webhooks.some(({ sideEffects = "" }) => !harmless.includes(sideEffects)),
    reviewVersions: webhooks.some(
      ({ admissionReviewVersions: versions = [] }) => versions.length > 0 && !versions.some((version) => reviewVersions.includes(version)),
    ),
    names: new Set(webhooks.map(({ name }) => name)).size < webhooks.length,
    labelValues: selectors.some((selector) => validateLabelSelector(selector, root).length > 0),
  };
}

function checkWebhook(webhook: Webhook, path: FieldPath, lenient: Leniency): FieldError[] {
  const { name = "", sideEffects, timeoutSeconds = 1, clientConfig: { url, service } = {} } = webhook;
  const effects = lenient.sideEffects ? [...harmless, "Some", "Unknown"] : harmless;
  const selectorOptions = { allowInvalidLabelValues: lenient.labelValues };
  const address = path.child("clientConfig");
  return [
    ...checkFullName(name, path.child("name")),
    ...checkEach(webhook.rules, path.child("rules"), checkMatchRule),
    ...checkOptionalOneOf(webhook.failurePolicy, path.child("failurePolicy"), failurePolicies),
    ...checkOptionalOneOf(webhook.matchPolicy, path.child("matchPolicy"), matchPolicies),
    ...(sideEffects === undefined
      ? [required(path.child("sideEffects"), `must specify one of ${effects.join(", ")}`)]
      : checkOptionalOneOf(sideEffects, path.child("sideEffects"), effects)),
    ...(timeoutSeconds < 1 || timeoutSeconds > 30
      ? [invalid(path.child("timeoutSeconds"), timeoutSeconds, "the timeout value must be between 1 and 30 seconds")]
      : []),
    ...validateLabelSelector(webhook.namespaceSelector, path.child("namespaceSelector"), selectorOptions),
    ...validateLabelSelector(webhook.objectSelector, path.child("objectSelector"), selectorOptions),
    ...checkOptionalOneOf(webhook.reinvocationPolicy, path.child("reinvocationPolicy"), ["IfNeeded", "Never"]),
    ...((url === undefined) === (service === undefined) ? [required(address, "exactly one of url or service is required")] : []),
    ...(url !== undefined && service === undefined ? checkWebhookURL(url, address.child("url")) : []),
    ...(service !== undefined && url === undefined ? checkWebhookService(service, address.child("service")) : []),
    ...checkMatchConditions(webhook.matchConditions, path.child("matchConditions")),
  ];
}

function checkFullName(name: string, path: FieldPath): FieldError[] {
  if (name === "") return [required(path)];
  const messages = isDNS1123Subdomain(name);
  if (messages.length > 0) return [invalid(path, name, messages.join(","))];
  return name.split(".").length < 3 ? [invalid(path, name, "should be a domain with at least three segments separated by dots")] : [];
}

function checkReviewVersions(versions: readonly string[], path: FieldPath, lenient: Leniency): FieldError[] {
  const known = reviewVersions.join(", ");
  if (versions.length === 0) return [required(path, `must specify one of ${known}`)];
  const errors = checkEach(versions, path, (version, at, i) =>
    versions.indexOf(version) < i ? [invalid(at, version, "duplicate version")] : checkRule(version, at, isDNS1035Label),
  );
  const isKnown = lenient.reviewVersions || versions.some((version) => reviewVersions.includes(version));
  return isKnown ? errors : [...errors, invalid(path, versions, `must include at least one of ${known}`)];
}
