// What a definition of custom resources makes the server serve: a declaration, a codec and a way to and from the store for each version.
//
// V1. A read applies the defaults of the version in which the object is stored, and no others.
// V2. On the way to and from the store, a converted object is pruned. Admission and field ownership see it as it was converted.
// V3. A write returns the object as the next read will.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/customresource_handler.go crdConversionRESTOptionsGetter.
import { formatAPIVersion, type GroupVersionKind, type KubernetesObject, newForbidden } from "@lenj/apimachinery";
import {
  createCustomResourceRules,
  type JSONSchemaProps,
  parseExactJSON,
  type SchemaRegistry,
  type StructSchema,
  structuralSchema,
} from "@lenj/apimachinery/schema";
import { equalJSON } from "@lenj/base";
import { decodeUTF8 } from "@lenj/base/bytes";
import type { WebhookCaller } from "../core/webhook.js";
import type { ResourceExtension } from "../handlers/extension.js";
import { SchemaCodec } from "../resources/schema-codec.js";
import type { Awaitable, VersionForm, VersionSource } from "../resources/version-form.js";
import { type ConvertAll, convertByName, convertByWebhook, convertOnlyFrom } from "./convert.js";
import { type Definition, type DefinitionVersion, declareVersion } from "./declaration.js";
import { withoutDefaults } from "./pruning.js";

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
  const codec = codecOf(definition, tools.schemas, (schema) => schema);
  const pruner = codecOf(definition, tools.schemas, withoutDefaults);
  const { webhook } = conversion ?? {};
  const convertAll = convertOnlyFrom(
    new Set(versions.map(({ name }) => formatAPIVersion(group, name))),
    conversion?.strategy === "Webhook" && webhook !== undefined
      ? convertByWebhook({ webhook, caller: tools.webhooks, newUID: tools.newUID })
      : convertByName,
  );
  const convertAndPrune: ConvertAll = (objects, to, signal) =>
    after(convertAll(objects, to, signal), (converted) =>
      converted.map((object, position) => (object === objects[position] ? object : pruner.normalize(object, to).object)),
    );
  const stored = { group, version: versions.find(({ storage }) => storage)?.name ?? "", kind };
  const formOf = formsOf(codec, stored, convertAndPrune);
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
        form: formOf(declaration.gvk),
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

function codecOf(definition: Definition, builtin: SchemaRegistry, adapt: (schema: JSONSchemaProps) => JSONSchemaProps): SchemaCodec {
  const { group, versions } = definition.spec;
  const { kind } = definition.status?.acceptedNames ?? definition.spec.names;
  const objectMeta = builtin.type(objectMetaType) as StructSchema;
  // Schemas can be huge, and of most versions nobody ever asks for an object: everything made of them is made when it is needed.
  const schemas = new Map(
    versions.map((version) => {
      const gvk = { group, version: version.name, kind };
      // Only a CRD that was created as v1beta1 can switch pruning off, and it has no defaults.
      const schema = definition.spec.preserveUnknownFields
        ? { type: "object", "x-kubernetes-preserve-unknown-fields": true }
        : schemaOf(version);
      return [version.name, once(() => structuralSchema(schema && adapt(schema), { gvk, objectMeta }))] as const;
    }),
  );
  return new SchemaCodec({
    schemas: {
      type: (name) => builtin.type(name),
      kind: (gvk) => (gvk.group === group && gvk.kind === kind ? schemas.get(gvk.version)?.() : builtin.kind(gvk)),
      kinds: () => [...schemas.values()].map((make) => make()).values(),
    },
    storageMediaType: "application/json",
    defaultsOf: () => undefined,
  });
}

function formsOf(codec: SchemaCodec, stored: GroupVersionKind, convertAll: ConvertAll): (served: GroupVersionKind) => VersionForm {
  return (served) => ({
    read: (value) => codec.decodeStored(value),
    toServed: (objects, signal) => convertAll(objects, served, signal),
    write: (object, signal) =>
      after(convertAll([object], stored, signal), ([written]) => {
        const value = codec.encodeStored(written as KubernetesObject, stored);
        const reread = codec.decodeStored(value);
        return after(convertAll([reread], served, signal), ([back]) => ({ value, object: back as KubernetesObject }));
      }),
    isSameRecord: (a, b) => equalJSON(parseExactJSON(decodeUTF8(a)), parseExactJSON(decodeUTF8(b))),
  });
}

/** At once where nothing has to be waited for. */
function after<T, R>(value: Awaitable<T>, then: (value: T) => Awaitable<R>): Awaitable<R> {
  return value instanceof Promise ? value.then(then) : then(value);
}

function refusingLateComers({ spec }: Definition, { isTerminating }: CustomState): ResourceExtension {
  const resource = { group: spec.group, resource: spec.names.plural };
  return {
    checkCreate: (name) => {
      if (isTerminating()) throw newForbidden(resource, name, "create not allowed while custom resource definition is terminating");
    },
  };
}
