// Refusals of the authorisers in upstream's words. Source: k8s.io/apiserver pkg/endpoints/handlers/responsewriters/errors.go.
import { newForbidden, type StatusError } from "@lenj/apimachinery";
import type { AuthorizerAttributes } from "../auth/ports.js";

export function forbidden(attributes: AuthorizerAttributes, reason: string): StatusError {
  const { apiGroup, resource, name } = attributes;
  const because = reason === "" ? "" : `: ${reason}`;
  return newForbidden({ group: apiGroup, resource }, name, `${escapeMarkup(sentenceOf(attributes))}${because}`);
}

function sentenceOf(attributes: AuthorizerAttributes): string {
  const { user, verb, resource, subresource, apiGroup, namespace } = attributes;
  const who = `User ${JSON.stringify(user.username)}`;
  if (!attributes.isResourceRequest) return `${who} cannot ${verb} path ${JSON.stringify(attributes.path)}`;
  const target = subresource === "" ? resource : `${resource}/${subresource}`;
  const where = namespace === "" ? "at the cluster scope" : `in the namespace ${JSON.stringify(namespace)}`;
  return `${who} cannot ${verb} resource ${JSON.stringify(target)} in API group ${JSON.stringify(apiGroup)} ${where}`;
}

/** A browser must not take the text for a page. */
function escapeMarkup(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
