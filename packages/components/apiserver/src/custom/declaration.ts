// One served version of a custom resource as a declaration, the form in which built-in kinds are described.
// Source: k8s.io/apiextensions-apiserver pkg/registry/customresource, pkg/apiserver/customresource_handler.go.

import {
  compareKubeVersions,
  compileJSONPath,
  coreUnknownFieldLabel,
  defineResource,
  formatAPIVersion,
  type GroupVersionKind,
  isJSONObject,
  type KubernetesObject,
  keepMetadata,
  type ResourceDeclaration,
  type ScalePaths,
  type SelectableField,
  scaleSubresource,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import { type CustomResourceRules, finalizerWarnings, stringifyExactJSON, withoutBigints } from "@lenj/apimachinery/schema";
import { equalJSON } from "@lenj/base";
import { encodeBase64 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { printerTable } from "./columns.js";

export type Definition = apiextensionsv1.CustomResourceDefinition & KubernetesObject;
export type DefinitionVersion = apiextensionsv1.CustomResourceDefinitionVersion;

export function declareVersion(definition: Definition, version: DefinitionVersion, rules: () => CustomResourceRules): ResourceDeclaration {
  const { group, scope, versions } = definition.spec;
  const names = definition.status?.acceptedNames ?? definition.spec.names;
  const gvk = { group, version: version.name, kind: names.kind };
  const stored = { ...gvk, version: versions.find(({ storage }) => storage)?.name ?? version.name };
  const { status, scale } = version.subresources ?? {};
  const notes = new Notes();
  const strategy = {
    validateCreate: (object: KubernetesObject) => rules().validateCreate(object),
    validateUpdate: (object: KubernetesObject, old: KubernetesObject) => rules().validateUpdate(object, old, notes.taker(object)),
    warningsOnCreate: (object: KubernetesObject) => finalizerWarnings(object),
    warningsOnUpdate: (object: KubernetesObject, old: KubernetesObject) => [...finalizerWarnings(object, old), ...notes.of(object)],
  };
  return defineResource({
    gvk,
    listKind: names.listKind || `${names.kind}List`,
    plural: names.plural,
    singular: names.singular || names.kind.toLowerCase(),
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    scope: scope === "Namespaced" ? "Namespaced" : "Cluster",
    storage: { prefix: `${group}/${names.plural}`, gvk: stored },
    storageVersionHash: storageVersionHash(stored),
    hasGeneration: true,
    // Unlike in a built-in kind, an empty list or a null differs from an absent field.
    generationChanges: (object, old) => !equalJSON(withoutMetadata(object), withoutMetadata(old)),
    allowUnconditionalUpdate: false,
    strategy: status === undefined ? strategy : withStatus(strategy),
    subresources: [
      ...(status === undefined
        ? []
        : [
            statusSubresource(gvk, {
              keepMetadata: "all",
              prepareForUpdate: (object: KubernetesObject, old: KubernetesObject) => keepMetadata(object, old, ["uid"]),
              validateUpdate: (object: KubernetesObject, old: KubernetesObject) =>
                rules().validateStatusUpdate(object, old, notes.taker(object)),
              warningsOnUpdate: (object: KubernetesObject) => [...notes.of(object)],
            }),
          ]),
      ...(scale === undefined ? [] : [scaleSubresource(scalePaths(scale))]),
    ],
    selectableFields: (version.selectableFields ?? []).map(({ jsonPath }) => selectableField(jsonPath)),
    unknownFieldLabel: coreUnknownFieldLabel,
    table: printerTable(version.additionalPrinterColumns),
    deprecationWarning: version.deprecated === true ? (version.deprecationWarning ?? deprecationOf(definition, version)) : undefined,
    // Published in OpenAPI documents, whose numbers are doubles.
    definition: withoutBigints({
      ...version.schema?.openAPIV3Schema,
      ...(definition.spec.preserveUnknownFields && { "x-kubernetes-preserve-unknown-fields": true }),
    }) as Readonly<Record<string, unknown>>,
  });
}

/** What validation had to say of an update without refusing it. */
class Notes {
  readonly #texts = new WeakMap<KubernetesObject, string[]>();

  taker(object: KubernetesObject): (text: string) => void {
    const texts: string[] = [];
    this.#texts.set(object, texts);
    return (text) => void texts.push(text);
  }

  of(object: KubernetesObject): readonly string[] {
    return this.#texts.get(object) ?? [];
  }
}

function withoutMetadata({ metadata: _metadata, ...rest }: KubernetesObject): object {
  return rest;
}

/** Source: k8s.io/apiserver pkg/endpoints/discovery/storageversionhash.go. */
function storageVersionHash({ group, version, kind }: GroupVersionKind): string {
  return encodeBase64(createHash("sha256").update(`${group}/${version}/${kind}`).digest().subarray(0, 8));
}

function deprecationOf({ spec }: Definition, { name }: DefinitionVersion): string {
  const [better] = spec.versions
    .filter((version) => version.served && version.deprecated !== true && compareKubeVersions(version.name, name) < 0)
    .map((version) => version.name)
    .sort(compareKubeVersions);
  const { kind } = spec.names;
  const advice = better === undefined ? "" : `; use ${formatAPIVersion(spec.group, better)} ${kind}`;
  return `${formatAPIVersion(spec.group, name)} ${kind} is deprecated${advice}`;
}

function selectableField(jsonPath: string): SelectableField {
  const query = compileJSONPath(jsonPath);
  return {
    label: jsonPath.replace(/^\./, ""),
    value: (object) => {
      const [value] = query(object);
      return value === undefined || value === null ? "" : typeof value === "string" ? value : stringifyExactJSON(value);
    },
  };
}

function scalePaths(scale: apiextensionsv1.CustomResourceSubresourceScale): ScalePaths {
  const stepsOf = (path: string | undefined): string[] => (path ? path.replace(/^\./, "").split(".") : []);
  const spec = stepsOf(scale.specReplicasPath);
  const status = stepsOf(scale.statusReplicasPath);
  const selector = stepsOf(scale.labelSelectorPath);
  const countAt = (object: KubernetesObject, steps: readonly string[]): number => {
    const value = valueAt(object, steps);
    return typeof value === "number" ? value : 0;
  };
  return {
    replicasPath: spec,
    replicas: (object) => countAt(object, spec),
    setReplicas: (object, replicas) => setAt(object as Record<string, unknown>, spec, replicas),
    statusReplicas: (object) => countAt(object, status),
    selector: (object) => {
      const value = selector.length === 0 ? undefined : valueAt(object, selector);
      return typeof value === "string" ? value : "";
    },
  };
}

function valueAt(object: unknown, steps: readonly string[]): unknown {
  return steps.reduce<unknown>((value, step) => (isJSONObject(value) ? value[step] : undefined), object);
}

function setAt(object: Record<string, unknown>, steps: readonly string[], value: unknown): void {
  const last = steps.at(-1);
  if (last === undefined) return;
  let target = object;
  for (const step of steps.slice(0, -1)) {
    if (!isJSONObject(target[step])) target[step] = {};
    target = target[step] as Record<string, unknown>;
  }
  target[last] = value;
}
