// Source: k8s.io/apiextensions-apiserver pkg/apis/apiextensions/validation/validation.go.
//
// What all versions say alike counts as said once: errors about it name `spec.validation`, `spec.subresources` and so on, as upstream's do.
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1035Label,
  isDNS1123Subdomain,
  notSupported,
  required,
  semanticEqual,
  tooMany,
  validateImmutable,
} from "@lenj/apimachinery";
import { findField, type JSONSchemaProps, validateDefinitionSchemaInSteps } from "@lenj/apimachinery/schema";
import { finishSteps, type Steps } from "@lenj/base";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { checkEach } from "../../../validation/checks.js";
import { checkWebhookService, checkWebhookURL } from "../../../validation/webhook.js";
import { validateApproval } from "./approval.js";
import { caBundleProblem } from "./ca-bundle.js";

type Definition = apiextensionsv1.CustomResourceDefinition;
type Version = apiextensionsv1.CustomResourceDefinitionVersion;
type Names = apiextensionsv1.CustomResourceDefinitionNames;

const specPath = FieldPath.of("spec");
const selectableFieldsMax = 8;

/** Rules that came later: a definition that broke one before may go on doing so. */
const laterRules = [
  "must be atomic as item of a list with x-kubernetes-list-type=set",
  "must have a default or be a required property",
  "so it cannot be nullable",
  "cannot be nullable when x-kubernetes-list-type is map",
  "cannot be nullable when x-kubernetes-list-type is set",
  "must include at least one of v1, v1beta1",
  'supported values: "array", "boolean", "integer", "number", "object", "string"',
  "must not have unknown fields",
];

export function validateDefinition(object: Definition, old?: Definition): FieldError[] {
  return finishSteps(validateDefinitionInSteps(object, old));
}

export function* validateDefinitionInSteps(object: Definition, old?: Definition): Steps<FieldError[]> {
  const errors = yield* allErrors(object, old);
  if (errors.length === 0 || old === undefined) return errors;
  const before = yield* allErrors(old);
  const broken = laterRules.filter((rule) => before.some(({ body }) => body.endsWith(rule)));
  return errors.filter(({ body }) => !broken.some((rule) => body.endsWith(rule)));
}

export function validateDefinitionStatus({ status }: Definition): FieldError[] {
  return validateNames(status?.acceptedNames, FieldPath.of("status", "acceptedNames"));
}

function* allErrors(object: Definition, old?: Definition): Steps<FieldError[]> {
  const { metadata, spec, status } = object;
  const wanted = `${spec.names?.plural ?? ""}.${spec.group ?? ""}`;
  const name = metadata?.name ?? "";
  const errors =
    name === wanted || name === "" || old !== undefined ? [] : [invalid("metadata.name", name, 'must be spec.names.plural+"."+spec.group')];
  errors.push(...(yield* validateSpec(spec, old?.spec)));
  if (old !== undefined) errors.push(...validateCABundle(object, old), ...validateImmutables(object, old));
  errors.push(...validateNames(status?.acceptedNames, FieldPath.of("status", "acceptedNames")));
  errors.push(...validateStoredVersions(status?.storedVersions ?? [], spec.versions ?? []), ...validateApproval(object, old));
  if (spec.preserveUnknownFields === true && old?.spec.preserveUnknownFields !== true) {
    const why = "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead";
    errors.push(invalid(specPath.child("preserveUnknownFields"), true, why));
  }
  return errors;
}

function isEstablished({ status }: Definition): boolean {
  return status?.conditions?.some(({ type, status }) => type === "Established" && status === "True") === true;
}

/** An update may not break the bundle of a resource that is in use. */
function validateCABundle(object: Definition, old: Definition): FieldError[] {
  const { strategy, webhook } = object.spec.conversion ?? {};
  const problem = strategy === "Webhook" && isEstablished(old) ? caBundleProblem(object) : undefined;
  if (problem === undefined || caBundleProblem(old) !== undefined) return [];
  return [invalid(specPath.child("conversion", "webhookClientConfig", "caBundle"), webhook?.clientConfig?.caBundle, problem)];
}

function validateImmutables({ spec }: Definition, old: Definition): FieldError[] {
  return [
    ...(isEstablished(old) ? validateImmutable(spec.scope, old.spec.scope, specPath.child("scope")) : []),
    ...(isEstablished(old) ? validateImmutable(spec.names.kind, old.spec.names.kind, specPath.child("names", "kind")) : []),
    ...validateImmutable(spec.group, old.spec.group, specPath.child("group")),
    ...validateImmutable(spec.names.plural, old.spec.names.plural, specPath.child("names", "plural")),
  ];
}

function* validateSpec(spec: Definition["spec"], old: Definition["spec"] | undefined): Steps<FieldError[]> {
  const versions = spec.versions ?? [];
  const errors = [...validateGroup(spec.group), ...validateScope(spec.scope)];
  for (const [i, version] of versions.entries()) {
    const messages = isDNS1035Label(version.name ?? "");
    const places = [specPath.child("versions").index(i).child("name"), ...(i === 0 && version.name ? [specPath.child("version")] : [])];
    if (messages.length > 0) errors.push(...places.map((place) => invalid(place, version.name ?? "", messages.join(","))));
  }
  for (const [i, version] of versions.entries())
    errors.push(...(yield* validateVersion(version, specPath.child("versions").index(i), { versions, old })));
  if (new Set(versions.map(({ name }) => name)).size < versions.length)
    errors.push(invalid(specPath.child("versions"), versions.map(summaryOf), "must contain unique version names"));
  if (versions.filter(({ storage }) => storage).length !== 1)
    errors.push(invalid(specPath.child("versions"), versions.map(summaryOf), "must have exactly one version marked as storage version"));
  for (const field of ["plural", "singular", "kind", "listKind"] as const)
    if (!spec.names?.[field]) errors.push(required(specPath.child("names", field)));
  errors.push(...validateNames(spec.names, specPath.child("names")), ...validateConversion(spec.conversion, specPath.child("conversion")));
  return errors;
}

function validateGroup(group: string | undefined): FieldError[] {
  const path = specPath.child("group");
  if (!group) return [required(path)];
  const messages = isDNS1123Subdomain(group);
  if (messages.length > 0) return [invalid(path, group, messages.join(","))];
  return group.includes(".") ? [] : [invalid(path, group, "should be a domain with at least one dot")];
}

function validateScope(scope: string | undefined): FieldError[] {
  const path = specPath.child("scope");
  if (!scope) return [required(path)];
  return ["Cluster", "Namespaced"].includes(scope) ? [] : [notSupported(path, scope, ["Cluster", "Namespaced"])];
}

function validateNames(names: Names | undefined, path: FieldPath): FieldError[] {
  const label = (name: "plural" | "singular"): FieldError[] => {
    const messages = names?.[name] ? isDNS1035Label(names[name]) : [];
    return messages.length === 0 ? [] : [invalid(path.child(name), names?.[name], messages.join(","))];
  };
  const kind = (name: "kind" | "listKind"): FieldError[] => {
    const messages = names?.[name] ? isDNS1035Label(names[name].toLowerCase()) : [];
    if (messages.length === 0) return [];
    return [invalid(path.child(name), names?.[name], `may have mixed case, but should otherwise match: ${messages.join(",")}`)];
  };
  const each = (name: "shortNames" | "categories"): FieldError[] =>
    checkEach(names?.[name], path.child(name), (text, at) => {
      const messages = isDNS1035Label(text);
      return messages.length === 0 ? [] : [invalid(at, text, messages.join(","))];
    });
  const isSame = Boolean(names?.kind) && names?.kind === names?.listKind;
  return [
    ...label("plural"),
    ...label("singular"),
    ...kind("kind"),
    ...kind("listKind"),
    ...each("shortNames"),
    ...(isSame ? [invalid(path.child("listKind"), names?.listKind, "kind and listKind may not be the same")] : []),
    ...each("categories"),
  ];
}

interface Others {
  readonly versions: readonly Version[];
  readonly old: Definition["spec"] | undefined;
}

function* validateVersion(version: Version, path: FieldPath, { versions, old }: Others): Steps<FieldError[]> {
  const isFirst = version === versions[0];
  /** Undefined when another version has reported the same before. */
  const placeOf = (field: "schema" | "subresources" | "additionalPrinterColumns" | "selectableFields"): FieldPath | undefined => {
    const isShared = versions.every((other) => semanticEqual(other[field], version[field]));
    if (!isShared) return path.child(field);
    return isFirst ? specPath.child(field === "schema" ? "validation" : field) : undefined;
  };
  const errors = validateDeprecation(version, path.child("deprecationWarning"));
  const schema = version.schema?.openAPIV3Schema as JSONSchemaProps | undefined;
  const schemaPath = placeOf("schema");
  if (schema === undefined) errors.push(required(path.child("schema", "openAPIV3Schema")));
  else if (schemaPath !== undefined) {
    const before = old?.versions?.find(({ name }) => name === version.name)?.schema;
    const isUnchanged = before !== undefined && semanticEqual(before, version.schema);
    const users = versions.every((other) => semanticEqual(other.schema, version.schema)) ? versions : [version];
    const hasStatus = users.some(({ subresources }) => subresources?.status !== undefined);
    errors.push(...(yield* validateDefinitionSchemaInSteps(schema, schemaPath.child("openAPIV3Schema"), { hasStatus, isUnchanged })));
  }
  const subresources = placeOf("subresources");
  if (subresources !== undefined) errors.push(...validateScale(version.subresources?.scale, subresources));
  const columns = placeOf("additionalPrinterColumns");
  if (columns !== undefined) errors.push(...checkEach(version.additionalPrinterColumns, columns, validateColumn));
  const fields = placeOf("selectableFields");
  if (fields !== undefined && schema !== undefined)
    errors.push(...validateSelectableFields(version.selectableFields, schema, fields).filter(isNew(version, old)));
  return errors;
}

/** A version in messages: what all versions say alike is left out, and so is the rest. */
function summaryOf({ name = "", served, storage, deprecated = false, deprecationWarning }: Partial<Version>): object {
  return {
    Name: name,
    Served: served ?? false,
    Storage: storage ?? false,
    Deprecated: deprecated,
    DeprecationWarning: deprecationWarning ?? null,
    Schema: null,
    Subresources: null,
    AdditionalPrinterColumns: null,
    SelectableFields: null,
  };
}

/** Too many fields that were there before may stay. */
function isNew({ name, selectableFields }: Version, old: Definition["spec"] | undefined): (error: FieldError) => boolean {
  const before = old?.versions?.find((version) => version.name === name)?.selectableFields;
  return ({ type }) => type !== "FieldValueTooMany" || before === undefined || !semanticEqual(before, selectableFields);
}

function validateDeprecation({ deprecated, deprecationWarning: warning }: Version, path: FieldPath): FieldError[] {
  if (warning === undefined) return [];
  if (deprecated !== true) return [invalid(path, warning, "can only be set for deprecated versions")];
  const errors: FieldError[] = [];
  if (new TextEncoder().encode(warning).length > 256) errors.push(invalid(path, warning, "must be <= 256 characters long"));
  if (warning === "") errors.push(invalid(path, warning, "must not be an empty string"));
  const odd = warning.search(/[^\P{C}]|[^\S ]/u);
  if (odd >= 0) {
    const why = `must only contain printable UTF-8 characters; non-printable character found at index ${odd}`;
    errors.push(invalid(path, warning, why));
  }
  return errors;
}

function checkSimplePath(text: string | undefined, path: FieldPath, parents: readonly string[]): FieldError[] {
  if (!text) return [required(path)];
  if (!text.startsWith(".")) return [invalid(path, text, "must be a simple json path starting with .")];
  if (parents.length === 0 || parents.some((parent) => text.startsWith(`.${parent}.`))) return [];
  const where = parents.length === 1 ? `.${parents[0]}` : `either ${parents.map((parent) => `.${parent}`).join(" or ")}`;
  return [invalid(path, text, `should be a json path under ${where}`)];
}

function validateScale(scale: apiextensionsv1.CustomResourceSubresourceScale | undefined, path: FieldPath): FieldError[] {
  if (scale === undefined) return [];
  const selector = scale.labelSelectorPath;
  return [
    ...checkSimplePath(scale.specReplicasPath, path.child("scale", "specReplicasPath"), ["spec"]),
    ...checkSimplePath(scale.statusReplicasPath, path.child("scale", "statusReplicasPath"), ["status"]),
    ...(selector ? checkSimplePath(selector, path.child("scale", "labelSelectorPath"), ["spec", "status"]) : []),
  ];
}

const columnTypes = ["boolean", "date", "integer", "number", "string"];
const columnFormats = ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"];

function validateColumn(column: apiextensionsv1.CustomResourceColumnDefinition, path: FieldPath): FieldError[] {
  const errors: FieldError[] = column.name ? [] : [required(path.child("name"))];
  const oneOfTypes = `must be one of ${columnTypes.join(",")}`;
  if (!column.type) errors.push(required(path.child("type"), oneOfTypes));
  else if (!columnTypes.includes(column.type)) errors.push(invalid(path.child("type"), column.type, oneOfTypes));
  if (column.format && !columnFormats.includes(column.format))
    errors.push(invalid(path.child("format"), column.format, `must be one of ${columnFormats.join(",")}`));
  return [...errors, ...checkSimplePath(column.jsonPath, path.child("JSONPath"), [])];
}

function validateSelectableFields(fields: Version["selectableFields"], schema: JSONSchemaProps, path: FieldPath): FieldError[] {
  const known = new Set<string>();
  const errors = checkEach(fields, path, ({ jsonPath = "" }, at) => {
    const wrong = (why: string): FieldError[] => [invalid(at.child("jsonPath"), jsonPath, why)];
    if (jsonPath === "") return [required(at.child("jsonPath"))];
    let found: ReturnType<typeof findField>;
    try {
      found = findField(jsonPath, schema, false);
    } catch (error) {
      return wrong(`is an invalid path: ${(error as Error).message}`);
    }
    const isScalar = ["string", "boolean", "integer"].includes(found.props?.type ?? "");
    const isKnown = known.has(found.path);
    known.add(found.path);
    const kindRule = "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.";
    return [
      ...(/^metadata($|[.[])/.test(found.path) ? wrong("must not point to fields in metadata") : []),
      ...(isScalar ? [] : wrong(kindRule)),
      ...(isKnown
        ? [
            {
              type: "FieldValueDuplicate",
              field: at.child("jsonPath").toString(),
              body: `Duplicate value: ${JSON.stringify(jsonPath)}`,
            } as const,
          ]
        : []),
    ];
  });
  return known.size > selectableFieldsMax ? [...errors, tooMany(path, known.size, selectableFieldsMax)] : errors;
}

function validateConversion(conversion: apiextensionsv1.CustomResourceConversion | undefined, path: FieldPath): FieldError[] {
  if (conversion === undefined) return [];
  const { strategy, webhook } = conversion;
  const config = path.child("webhookClientConfig");
  const reviews = path.child("conversionReviewVersions");
  if (!strategy) return [required(path.child("strategy"))];
  if (strategy !== "Webhook") {
    const errors = strategy === "None" ? [] : [notSupported(path.child("strategy"), strategy, ["None", "Webhook"])];
    const why = "should not be set when strategy is not set to Webhook";
    if (webhook?.clientConfig !== undefined) errors.push(forbidden(config, why));
    if ((webhook?.conversionReviewVersions ?? []).length > 0) errors.push(forbidden(reviews, why));
    return errors;
  }
  const { url, service } = webhook?.clientConfig ?? {};
  const errors: FieldError[] = [];
  if (webhook?.clientConfig === undefined) errors.push(required(config, "required when strategy is set to Webhook"));
  else if ((url === undefined) === (service === undefined)) errors.push(required(config, "exactly one of url or service is required"));
  else if (url !== undefined) errors.push(...checkWebhookURL(url, config.child("url")));
  else if (service !== undefined) errors.push(...checkWebhookService(service, config.child("service")));
  return [...errors, ...validateReviewVersions(webhook?.conversionReviewVersions ?? [], reviews)];
}

function validateReviewVersions(versions: readonly string[], path: FieldPath): FieldError[] {
  if (versions.length === 0) return [required(path)];
  const errors = checkEach(versions, path, (version, at, i) =>
    versions.indexOf(version) < i
      ? [invalid(at, version, "duplicate version")]
      : isDNS1035Label(version).map((message) => invalid(at, version, message)),
  );
  const isKnown = versions.some((version) => version === "v1" || version === "v1beta1");
  return isKnown ? errors : [...errors, invalid(path, versions, "must include at least one of v1, v1beta1")];
}

function validateStoredVersions(stored: readonly string[], versions: readonly Version[]): FieldError[] {
  const path = FieldPath.of("status", "storedVersions");
  if (stored.length === 0) return [invalid(path, stored, "must have at least one stored version")];
  const errors = versions
    .filter(({ name, storage }, i) => storage && (!stored.includes(name) || versions.findIndex((other) => other.name === name) < i))
    .map(({ name }) => invalid(path, stored, `must have the storage version ${name}`));
  const known = new Set(versions.map(({ name }) => name));
  for (const [i, name] of stored.entries()) {
    if (known.has(name)) continue;
    const until = `and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name}`;
    const why = `missing from spec.versions; ${name} was previously a storage version, ${until} and removes ${name} from status.storedVersions`;
    errors.push(invalid(path.index(i), name, why));
  }
  return errors;
}
