// The codec of the handlers on the schemas of the built-in kinds (and of those added at run time).
import {
  field,
  formatAPIVersion,
  type GroupVersionKind,
  type KubernetesObject,
  newBadRequest,
  newInternalError,
  newInvalid,
  newUnsupportedMediaType,
  type PatchSchema,
  parseAPIVersion,
  withoutKind,
} from "@lenj/apimachinery";
import { type Shape, shapeOf } from "@lenj/apimachinery/apply";
import {
  type Decoded,
  decode,
  decodeJSON,
  decodeProtobuf,
  encodeMessage,
  encodeProtobuf,
  isEnvelope,
  isSchemaError,
  parseExactJSON,
  patchSchemaOf,
  readEnvelope,
  SchemaError,
  type SchemaRegistry,
  type StructSchema,
  settle,
  stringifyExactJSON,
} from "@lenj/apimachinery/schema";
import { onlyDocument, YAMLError } from "@lenj/apimachinery/yaml";
import { asBytes, type Bytes, decodeUTF8, encodeHex, encodeUTF8 } from "@lenj/base/bytes";
import { type DecodedObject, type ObjectCodec, type ParsedYAML, yamlDocumentsOf } from "../core/codec.js";
import type { BodyEncoding } from "../core/media-type.js";
import { StoredMessages } from "./stored-messages.js";

export type StorageMediaType = "application/json" | "application/vnd.kubernetes.protobuf";

export class SchemaCodec implements ObjectCodec {
  readonly #schemas: SchemaRegistry;
  readonly #storageMediaType: StorageMediaType;
  readonly #stored = new StoredMessages();
  /** Imperative defaults of a kind, run after the declared ones. */
  readonly #defaultsOf: (kind: GroupVersionKind) => ((object: KubernetesObject) => void) | undefined;

  constructor(options: {
    schemas: SchemaRegistry;
    storageMediaType: StorageMediaType;
    defaultsOf: (kind: GroupVersionKind) => ((object: KubernetesObject) => void) | undefined;
  }) {
    this.#schemas = options.schemas;
    this.#storageMediaType = options.storageMediaType;
    this.#defaultsOf = options.defaultsOf;
  }

  decode(bytes: Uint8Array, encoding: BodyEncoding, kind: GroupVersionKind, parsed?: ParsedYAML): DecodedObject {
    if (encoding === "protobuf" && !this.hasProtobuf(kind) && kind.kind !== "DeleteOptions")
      throw newUnsupportedMediaType(["application/json", "application/yaml"]);
    if (encoding === "protobuf") return this.#decodeProtobuf(asBytes(bytes), kind);
    if (encoding === "yaml") {
      const { value, problems } = readYAML(bytes, kind, parsed);
      return this.#decoded(kind, value, (schema, data) => {
        const decoded = decode(schema, data, strict);
        return { ...decoded, strictErrors: [...problems, ...decoded.strictErrors] };
      });
    }
    const text = decodeUTF8(bytes);
    return this.#decoded(kind, undefined, (schema) => decodeJSON(schema, text, strict));
  }

  normalize(data: KubernetesObject, kind: GroupVersionKind, options?: { readonly keepsNulls: boolean }): DecodedObject {
    const schema = this.#schemaOf(kind);
    const { object, strictErrors } = decode(schema, data, { ...strict, ...options });
    return this.#finished(object, kind, strictErrors);
  }

  settle(object: KubernetesObject, kind: GroupVersionKind, asStored = false): KubernetesObject {
    return settle(this.#schemaOf(kind), object as unknown as Record<string, unknown>, asStored) as unknown as KubernetesObject;
  }

  patchSchema(kind: GroupVersionKind): PatchSchema | undefined {
    const schema = this.#schemas.kind(kind);
    return schema === undefined || !schema.hasProtobuf ? undefined : patchSchemaOf(schema);
  }

  applyType(kind: GroupVersionKind): { shape: Shape; blank: KubernetesObject } {
    const schema = this.#schemaOf(kind);
    const named = { apiVersion: formatAPIVersion(kind.group, kind.version), kind: kind.kind };
    return { shape: shapeOf(schema), blank: { ...decode(schema, {}).object, ...named } };
  }

  hasKind(kind: GroupVersionKind): boolean {
    return this.#schemas.kind(kind) !== undefined;
  }

  hasProtobuf(kind: GroupVersionKind): boolean {
    return this.#schemas.kind(kind)?.hasProtobuf === true;
  }

  encodeProtobuf(object: KubernetesObject, kind: GroupVersionKind): Uint8Array {
    const named = { ...object, kind: kind.kind, apiVersion: formatAPIVersion(kind.group, kind.version) };
    return encodeProtobuf(this.#schemaOf(kind), named as unknown as Record<string, unknown>);
  }

  encodeMessage(object: KubernetesObject, kind: GroupVersionKind): Uint8Array {
    return this.#stored.take(object) ?? encodeMessage(this.#schemaOf(kind), object as unknown as Record<string, unknown>);
  }

  encodeStored(object: KubernetesObject, kind: GroupVersionKind): Uint8Array {
    const { resourceVersion: _resourceVersion, selfLink: _selfLink, ...metadata } = object.metadata ?? {};
    const named: KubernetesObject = {
      kind: kind.kind,
      apiVersion: formatAPIVersion(kind.group, kind.version),
      ...withoutKind(object),
      metadata,
    };
    if (this.#storageMediaType === "application/json" || !this.hasProtobuf(kind)) return encodeUTF8(stringifyExactJSON(named));
    const value = this.encodeProtobuf(named, kind);
    this.#stored.add(object, value);
    return value;
  }

  decodeStored(bytes: Uint8Array): KubernetesObject {
    const buffer = asBytes(bytes);
    if (isEnvelope(buffer)) return decodeProtobuf(this.#schemas, buffer) as KubernetesObject;
    const object = parseExactJSON(decodeUTF8(buffer)) as KubernetesObject;
    const kind = { ...parseAPIVersion(object.apiVersion ?? ""), kind: object.kind ?? "" };
    const schema = this.#schemas.kind(kind);
    return schema === undefined ? object : (decode(schema, object, { repairsMetadata: true }).object as KubernetesObject);
  }

  #decoded(kind: GroupVersionKind, data: unknown, read: (schema: StructSchema, data: unknown) => Decoded): DecodedObject {
    const schema = this.#schemaOf(kind);
    let decoded: Decoded;
    try {
      decoded = read(schema, data);
    } catch (error) {
      if (!isSchemaError(error)) throw error;
      if (error.code === "MALFORMED_JSON")
        throw newBadRequest(
          `the object provided is unrecognized (must be of type ${kind.kind}): couldn't get version/kind; json parse error: ${error.message}`,
        );
      throw cannotBeHandled(kind, kind, error.message);
    }
    checkKind(decoded.object as KubernetesObject, kind, schema.custom !== undefined);
    return this.#finished(decoded.object, kind, decoded.strictErrors);
  }

  #decodeProtobuf(bytes: Bytes, kind: GroupVersionKind): DecodedObject {
    try {
      const envelope = readEnvelope(bytes);
      checkKind(
        { ...(envelope.apiVersion !== "" && { apiVersion: envelope.apiVersion }), ...(envelope.kind !== "" && { kind: envelope.kind }) },
        kind,
      );
      const object = decodeProtobuf(this.#schemas, bytes, kind);
      // The binary form knows no declared defaults, so it goes through the same pass as JSON.
      return this.#finished(decode(this.#schemaOf(kind), object, { defaults: true }).object, kind, []);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      throw newBadRequest(`the object provided is unrecognized (must be of type ${kind.kind}): ${error.message}`);
    }
  }

  #finished(object: Record<string, unknown>, kind: GroupVersionKind, strictProblems: readonly string[]): DecodedObject {
    const named = object as KubernetesObject;
    named.kind = kind.kind;
    named.apiVersion = formatAPIVersion(kind.group, kind.version);
    this.#defaultsOf(kind)?.(named);
    return { object: named, strictProblems };
  }

  #schemaOf(kind: GroupVersionKind): StructSchema {
    const schema =
      this.#schemas.kind(kind) ??
      (kind.kind === "DeleteOptions" ? (this.#schemas.type(deleteOptionsType) as StructSchema | undefined) : undefined);
    if (schema === undefined)
      throw newInternalError(new Error(`no schema for ${formatAPIVersion(kind.group, kind.version)}, Kind=${kind.kind}`));
    return schema;
  }
}

const strict = { unknownFields: true, defaults: true } as const;
const deleteOptionsType = "io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions";

/** Options are spoken in every group's version; eviction in two. */
const freeOfVersion: ReadonlySet<string> = new Set(["DeleteOptions", "Eviction"]);

function checkKind(found: KubernetesObject, expected: GroupVersionKind, isCustom = false): void {
  if (freeOfVersion.has(expected.kind)) return;
  const apiVersion = formatAPIVersion(expected.group, expected.version);
  if (found.apiVersion && found.apiVersion !== apiVersion && found.apiVersion !== `${expected.group}/${expected.version}`) {
    throw newBadRequest(`the API version in the data (${found.apiVersion}) does not match the expected API version (${apiVersion})`);
  }
  if (found.kind !== undefined && found.kind !== "" && found.kind !== expected.kind) {
    // Upstream decodes a custom resource of any kind, and refuses it in validation.
    if (isCustom)
      throw newInvalid({ ...expected, kind: found.kind }, found.metadata?.name ?? "", [
        field.invalid("kind", found.kind, `must be ${expected.kind}`),
      ]);
    throw cannotBeHandled(
      { ...expected, kind: found.kind },
      expected,
      `the kind in the data (${found.kind}) does not match the expected kind (${expected.kind})`,
    );
  }
}

function cannotBeHandled(found: GroupVersionKind, expected: GroupVersionKind, why: string): Error {
  return newBadRequest(`${found.kind} in version ${JSON.stringify(found.version)} cannot be handled as a ${expected.kind}: ${why}`);
}

function readYAML(
  bytes: Uint8Array,
  kind: GroupVersionKind,
  parsed: ParsedYAML | undefined,
): { value: unknown; problems: readonly string[] } {
  try {
    const { value, duplicates } = onlyDocument(yamlDocumentsOf(bytes, parsed));
    return { value, problems: duplicates.length === 0 ? [] : [`yaml: unmarshal errors:\n  ${duplicates.join("\n  ")}`] };
  } catch (error) {
    if (!(error instanceof YAMLError)) throw error;
    throw newBadRequest(`the object provided is unrecognized (must be of type ${kind.kind}): ${error.message} (${summaryOf(bytes)})`);
  }
}

/** The beginning of a body that cannot be read, as upstream quotes it. */
function summaryOf(bytes: Uint8Array): string {
  const shown = bytes.subarray(0, summaryBytesMax);
  const text = shown[0] === 0x7b ? decodeUTF8(shown) : encodeHex(shown);
  return bytes.byteLength > summaryBytesMax ? `${text} ...` : text;
}

const summaryBytesMax = 30;
