// Finds out whether a webhook or policy wants to see a write, and in which version of its resource.
// Source: k8s.io/apiserver pkg/admission/plugin/webhook/generic/webhook.go ShouldCallHook, plugin/policy/matching.

import { compileLabelSelector, type GroupVersionKind, newNotFound, type Selector } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import type { corev1, metav1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../../auth/ports.js";
import { findSubresource, type ServedResource, type ServedResources } from "../../resources/served-resources.js";
import type { AdmissionAttributes } from "../ports.js";
import { type MatchRule, matchesRule } from "./rules.js";

export interface MatchConstraints {
  readonly rules: readonly MatchRule[];
  readonly excluded?: readonly MatchRule[];
  readonly namespaceSelector?: metav1.LabelSelector | undefined;
  readonly objectSelector?: metav1.LabelSelector | undefined;
  /** Equivalent: rules about other versions of the resource count, too. */
  readonly matchPolicy?: string | undefined;
}

/** In which form the write is to be shown. */
export interface Target {
  readonly resource: AdmissionAttributes["resource"];
  readonly kind: GroupVersionKind;
}

const namespaces = { group: "", resource: "namespaces" };

export class Matcher {
  readonly #reader: ObjectReader;
  readonly #resources: () => ServedResources;
  readonly #selectors = new WeakMap<object, Selector>();

  constructor(reader: ObjectReader, resources: () => ServedResources) {
    this.#reader = reader;
    this.#resources = resources;
  }

  /** Throws NotFound for a write into a namespace that is not there. */
  async find(constraints: MatchConstraints, write: AdmissionAttributes): Promise<Target | undefined> {
    const { objectSelector, namespaceSelector, rules, excluded = [], matchPolicy } = constraints;
    const selectsObject = this.#compile(objectSelector);
    if (!selectsObject.isEverything && !this.#selects(selectsObject, write.object) && !this.#selects(selectsObject, write.oldObject))
      return undefined;
    const isEquivalent = matchPolicy !== "Exact";
    if (this.#match(excluded, write, isEquivalent) !== undefined) return undefined;
    const target = this.#match(rules, write, isEquivalent);
    if (target === undefined) return undefined;
    const isNamespace = isNamespaceItself(write);
    const selectsNamespace = this.#compile(namespaceSelector);
    if (selectsNamespace.isEverything || (write.namespace === "" && !isNamespace)) return target;
    const labels =
      isNamespace && write.object !== undefined ? write.object.metadata?.labels : (await this.namespaceOf(write))?.metadata?.labels;
    return selectsNamespace.matches(labels) ? target : undefined;
  }

  /** Of namespaced objects; throws NotFound when it is not there. */
  async namespaceOf({ namespace, signal }: AdmissionAttributes): Promise<(KubeObject & corev1.Namespace) | undefined> {
    if (namespace === "") return undefined;
    const found =
      this.#reader.get(namespaces, undefined, namespace) ?? (await this.#reader.getFresh(namespaces, undefined, namespace, signal));
    if (found === undefined) throw newNotFound(namespaces, namespace);
    return found as KubeObject & corev1.Namespace;
  }

  #match(rules: readonly MatchRule[], write: AdmissionAttributes, isEquivalent: boolean): Target | undefined {
    if (rules.some((rule) => matchesRule(rule, write))) return { resource: write.resource, kind: write.kind };
    if (!isEquivalent) return undefined;
    const others = this.#otherVersions(write);
    for (const rule of rules) {
      for (const { declaration } of others) {
        const { gvk, plural } = declaration;
        const resource = { group: gvk.group, version: gvk.version, resource: plural };
        if (!matchesRule(rule, { ...write, resource })) continue;
        return { resource, kind: findSubresource(declaration, write.subresource)?.gvk ?? gvk };
      }
    }
    return undefined;
  }

  #otherVersions({ resource: { group, version, resource } }: AdmissionAttributes): ServedResource[] {
    const resources = this.#resources();
    const own = resources.find(group, version, resource);
    const prefix = own?.declaration.storage?.prefix;
    return prefix === undefined ? [] : resources.all.filter((other) => other !== own && other.declaration.storage?.prefix === prefix);
  }

  #compile(selector: metav1.LabelSelector | undefined): Selector {
    const given = selector ?? {};
    const compiled = getOrInsert(this.#selectors, given, () => compileLabelSelector(given as never));
    return compiled;
  }

  #selects(selector: Selector, object: KubeObject | undefined): boolean {
    return object !== undefined && selector.matches(object.metadata?.labels);
  }
}

function isNamespaceItself({ resource, subresource }: AdmissionAttributes): boolean {
  return resource.group === "" && resource.resource === "namespaces" && subresource === "";
}
