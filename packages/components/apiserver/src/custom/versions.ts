// What a definition of custom resources makes the server serve: a declaration, a codec and a way to and from the store for each version.
import { type GroupVersionKind, type KubernetesObject, newForbidden } from "@lenj/apimachinery";
import {
  createCustomResourceRules,
  type JSONSchemaProps,
  type SchemaRegistry,
  type StructSchema,
  structuralSchema,
} from "@lenj/apimachinery/schema";
import type { WebhookCaller } from "../core/webhook.js";
import { nothingToFinish, type ResourceExtension } from "../handlers/extension.js";
import { SchemaCodec } from "../resources/schema-codec.js";
import type { Awaitable, VersionForm, VersionSource } from "../resources/version-form.js";
import { type ConvertAll, convertByName, convertByWebhook } from "./convert.js";
import { type Definition, type DefinitionVersion, declareVersion } from "./declaration.js";

export interface CustomTools {
  /** Of the built-in kinds. */
  readonly schemas: SchemaRegistry;
  readonly webhooks: WebhookCaller;
  readonly newUID: () => string;
}

export interface CustomState {
  /** Asked at every creation. */
  readonly isTerminating: () => boolean;
}

const objectMetaType = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

/** All served versions, in the order of the definition. */
export function customVersions(definition: Definition, tools: CustomTools & CustomState): VersionSource[] {
  const { group, versions, conversion } = definition.spec;
  const { kind } = definition.status?.acceptedNames ?? definition.spec.names;
  const objectMeta = tools.schemas.type(objectMetaType) as StructSchema;
  // Schemas can be huge, and of most versions nobody ever asks for an object: everything made of them is made when it is needed.
  const schemas = new Map(
    versions.map((version) => {
      const gvk = { group, version: version.name, kind };
      return [version.name, once(() => structuralSchema(schemaOf(version), { gvk, objectMeta }))] as const;
    }),
  );
  const isOwn = (gvk: GroupVersionKind): boolean => gvk.group === group && gvk.kind === kind;
  const codec = new SchemaCodec({
    schemas: {
      type: (name) => tools.schemas.type(name),
      kind: (gvk) => (isOwn(gvk) ? schemas.get(gvk.version)?.() : tools.schemas.kind(gvk)),
      kinds: () => [...schemas.values()].map((make) => make()).values(),
    },
    storageMediaType: "application/json",
    defaultsOf: () => undefined,
  });
  const { webhook } = conversion ?? {};
  const convertAll =
    conversion?.strategy === "Webhook" && webhook !== undefined
      ? convertByWebhook({ webhook, codec, caller: tools.webhooks, newUID: tools.newUID })
      : convertByName(codec);
  const stored = { group, version: versions.find(({ storage }) => storage)?.name ?? "", kind };
  const extension = refusingLateComers(definition, tools);
  return versions
    .filter(({ served }) => served)
    .map((version) => {
      const rules = once(() => createCustomResourceRules(schemaOf(version), version.subresources?.scale));
      const declaration = declareVersion(definition, version, rules);
      return {
        declaration,
        codec,
        extension,
        form: formOf(codec, { served: declaration.gvk, stored, convertAll }),
        convert: (object, to, signal) => after(convertAll([object], to, signal), ([converted]) => converted as KubernetesObject),
      };
    });
}

/** The version in which objects are stored, whether it is served or not. */
export function storedVersion(definition: Definition, tools: CustomTools & CustomState): VersionSource[] {
  const versions = definition.spec.versions.map((version) => ({ ...version, served: version.storage }));
  return customVersions({ ...definition, spec: { ...definition.spec, versions } }, tools);
}

function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => (made ??= { value: make() }).value;
}

function schemaOf(version: DefinitionVersion): JSONSchemaProps | undefined {
  return version.schema?.openAPIV3Schema as JSONSchemaProps | undefined;
}

function formOf(
  codec: SchemaCodec,
  { served, stored, convertAll }: { served: GroupVersionKind; stored: GroupVersionKind; convertAll: ConvertAll },
): VersionForm {
  const storedVersion = `${stored.group}/${stored.version}`;
  return {
    read: (value) => codec.decodeStored(value),
    toServed: (objects, signal) => convertAll(objects, served, signal),
    write: (object, signal) =>
      after(convertAll([object], stored, signal), ([written]) => {
        const value = codec.encodeStored(written as KubernetesObject, stored);
        if (written === object) return { value, object };
        return after(convertAll([written as KubernetesObject], served, signal), ([back]) => ({ value, object: back as KubernetesObject }));
      }),
    isOutdated: (read) => read.apiVersion !== storedVersion,
  };
}

/** At once where nothing has to be waited for. */
function after<T, R>(value: Awaitable<T>, then: (value: T) => Awaitable<R>): Awaitable<R> {
  return value instanceof Promise ? value.then(then) : then(value);
}

function refusingLateComers({ spec }: Definition, { isTerminating }: CustomState): ResourceExtension {
  const resource = { group: spec.group, resource: spec.names.plural };
  return {
    beginCreate: async (object) => {
      if (isTerminating())
        throw newForbidden(resource, object.metadata?.name ?? "", "create not allowed while custom resource definition is terminating");
      return nothingToFinish;
    },
  };
}
