// Label and field selectors of a request, made into one question to an object.
import {
  type KubernetesObject,
  matchesFieldSelector,
  newBadRequest,
  type parseFieldSelector,
  type parseLabelSelector,
  type ResourceDeclaration,
} from "@lenj/apimachinery";
import type { Selection } from "../core/cache-event.js";
import { type ListOptions, parseSelectors } from "../core/list-options.js";
import type { ObjectStore } from "../resources/object-store.js";
import type { Call } from "./call.js";

type Requirements = ReturnType<typeof parseFieldSelector>;

/** Throws StatusError BadRequest for selectors that cannot be read or name unknown fields. */
export function selectionOf(
  call: Call,
  options: Pick<ListOptions, "labelSelector" | "fieldSelector">,
  store: Pick<ObjectStore, "keyOf">,
): Selection {
  const { declaration } = call.endpoint;
  const { labels, terms } = parseSelectors(options);
  refuseUnknownFields(declaration, terms);
  const pinned = pin(terms, "metadata.name");
  if (call.name !== "" && terms.length > 0 && pinned !== call.name)
    throw newBadRequest("fieldSelector metadata.name doesn't match requested name");
  const name = call.name !== "" ? call.name : pinned;
  const namespace =
    call.namespace !== "" ? call.namespace : declaration.scope === "Namespaced" ? pin(terms, "metadata.namespace") : undefined;
  const keyPrefix = declaration.scope === "Namespaced" && namespace !== undefined && namespace !== "" ? `${namespace}/` : "";
  const isPinned = name !== undefined && name !== "" && (declaration.scope === "Cluster" || keyPrefix !== "");
  const indexed = declaration.selectableFields.find(({ isIndexed }) => isIndexed === true);
  // What the key says already need not be asked again.
  const asked = terms.filter(
    ({ field, operator, value }) =>
      !(
        operator === "=" &&
        ((field === "metadata.name" && isPinned && value === name) ||
          (field === "metadata.namespace" && keyPrefix !== "" && value === namespace))
      ),
  );
  return {
    keyPrefix,
    exactKey: isPinned ? store.keyOf(namespace ?? "", name) : undefined,
    index: indexed === undefined ? undefined : pin(terms, indexed.label),
    matches: predicate(declaration, labels?.isEverything === true ? undefined : labels, asked),
  };
}

function predicate(
  declaration: ResourceDeclaration,
  labels: ReturnType<typeof parseLabelSelector> | undefined,
  terms: Requirements,
): Selection["matches"] {
  if (labels === undefined && terms.length === 0) return undefined;
  const fields = new Map(declaration.selectableFields.map(({ label, value }) => [label, value]));
  return (object: KubernetesObject) => {
    if (labels !== undefined && !labels.matches(object.metadata?.labels)) return false;
    return matchesFieldSelector(terms, (field) => {
      if (field === "metadata.name") return object.metadata?.name ?? "";
      if (field === "metadata.namespace") return object.metadata?.namespace ?? "";
      return fields.get(field)?.(object) ?? "";
    });
  };
}

function refuseUnknownFields(declaration: ResourceDeclaration, terms: Requirements): void {
  const { scope, selectableFields, definition } = declaration;
  // A built-in kind with fields of its own lists all that it has.
  const hasNamespace = scope === "Namespaced" || (selectableFields.length === 0 && definition === undefined);
  for (const { field } of terms) {
    if (
      field === "metadata.name" ||
      (field === "metadata.namespace" && hasNamespace) ||
      selectableFields.some(({ label }) => label === field)
    )
      continue;
    throw newBadRequest(declaration.unknownFieldLabel(field));
  }
}

/** The value that every match must have in `field`, if the selector pins one. */
function pin(terms: Requirements, field: string): string | undefined {
  return terms.find((term) => term.field === field && term.operator === "=")?.value;
}
