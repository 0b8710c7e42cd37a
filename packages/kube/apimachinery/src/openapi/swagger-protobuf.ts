// The OpenAPI v2 document as protobuf, which client-go asks for: message openapi.v2.Document of gnostic's OpenAPIv2.proto.
//
// The messages mirror the JSON form, with two habits: maps are lists of named values in a message of their own, and where JSON allows
// several forms a message for each lies between. The table says per field its number, and those of the messages between.

import { getOrInsert } from "@lenj/base";
import type { Bytes } from "@lenj/base/bytes";
import { WireWriter } from "../codec/wire-writer.js";
import { formatYAML } from "../yaml/write.js";
import type { SwaggerDocument } from "./swagger.js";

type Value = Readonly<Record<string, unknown>>;

interface FieldForm {
  readonly number: number;
  readonly type: "text" | "bool" | "integer" | "double" | "any" | MessageName;
  /** A JSON object whose keys are names: a message that holds the entries in this field. */
  readonly entries?: number;
  /** Fields of the messages between this one and the value, outermost first. */
  readonly within?: readonly number[] | ((value: Value) => readonly number[]);
}

interface MessageForm {
  readonly fields: Readonly<Record<string, FieldForm>>;
  /** Where `x-…` goes. */
  readonly extensions?: number;
}

type MessageName =
  "Document" | "Info" | "PathItem" | "Operation" | "Parameter" | "BodyParameter" | "Response" | "Schema" | "SecurityRequirement" | "APIKey";

const text = (number: number): FieldForm => ({ number, type: "text" });
const bool = (number: number): FieldForm => ({ number, type: "bool" });
const integer = (number: number): FieldForm => ({ number, type: "integer" });
const double = (number: number): FieldForm => ({ number, type: "double" });
const message = (number: number, type: MessageName, more: Partial<FieldForm> = {}): FieldForm => ({ number, type, ...more });

const parameterPath = (parameter: Value): readonly number[] => {
  if (parameter["$ref"] !== undefined) return [2];
  return parameter["in"] === "body" ? [1, 1] : [1, 2, nonBodyParameter[parameter["in"] as string] ?? 3];
};
const nonBodyParameter: Readonly<Record<string, number>> = { header: 1, formData: 2, query: 3, path: 4 };
const parameters = (number: number): FieldForm => message(number, "Parameter", { within: parameterPath });

const messages: Readonly<Record<MessageName, MessageForm>> = {
  Document: {
    fields: {
      swagger: text(1),
      info: message(2, "Info"),
      paths: message(8, "PathItem", { entries: 2 }),
      definitions: message(9, "Schema", { entries: 1 }),
      parameters: message(10, "Parameter", { entries: 1, within: (parameter) => parameterPath(parameter).slice(1) }),
      security: message(12, "SecurityRequirement"),
      securityDefinitions: message(13, "APIKey", { entries: 1, within: [2] }),
    },
    extensions: 16,
  },
  Info: { fields: { title: text(1), version: text(2), description: text(3) }, extensions: 7 },
  PathItem: {
    fields: {
      get: message(2, "Operation"),
      put: message(3, "Operation"),
      post: message(4, "Operation"),
      delete: message(5, "Operation"),
      options: message(6, "Operation"),
      head: message(7, "Operation"),
      patch: message(8, "Operation"),
      parameters: parameters(9),
    },
    extensions: 10,
  },
  Operation: {
    fields: {
      tags: text(1),
      description: text(3),
      operationId: text(5),
      produces: text(6),
      consumes: text(7),
      parameters: parameters(8),
      responses: message(9, "Response", { entries: 1, within: [1] }),
      schemes: text(10),
    },
    extensions: 13,
  },
  // References, body and other parameters are messages of their own; parameterForm chooses between them.
  Parameter: { fields: {} },
  BodyParameter: {
    fields: { description: text(1), name: text(2), in: text(3), required: bool(4), schema: message(5, "Schema") },
    extensions: 6,
  },
  Response: { fields: { description: text(1), schema: message(2, "Schema", { within: [1] }) }, extensions: 5 },
  Schema: {
    fields: {
      $ref: text(1),
      format: text(2),
      title: text(3),
      description: text(4),
      default: { number: 5, type: "any" },
      multipleOf: double(6),
      maximum: double(7),
      exclusiveMaximum: bool(8),
      minimum: double(9),
      exclusiveMinimum: bool(10),
      maxLength: integer(11),
      minLength: integer(12),
      pattern: text(13),
      maxItems: integer(14),
      minItems: integer(15),
      uniqueItems: bool(16),
      maxProperties: integer(17),
      minProperties: integer(18),
      required: text(19),
      enum: { number: 20, type: "any" },
      additionalProperties: message(21, "Schema", { within: [1] }),
      type: { number: 22, type: "text", within: [1] },
      items: message(23, "Schema", { within: [1] }),
      properties: message(25, "Schema", { entries: 1 }),
      example: { number: 30, type: "any" },
    },
    extensions: 31,
  },
  SecurityRequirement: { fields: {} },
  APIKey: { fields: { type: text(1), name: text(2), in: text(3), description: text(4) }, extensions: 5 },
};

const referenceForm: MessageForm = { fields: { $ref: text(1), description: text(2) } };
/** Query parameters may be left empty, so what follows has other numbers than in paths and headers. */
const queryForm: MessageForm = {
  fields: { required: bool(1), in: text(2), description: text(3), name: text(4), type: text(6), format: text(7), uniqueItems: bool(20) },
  extensions: 23,
};
const pathForm: MessageForm = {
  fields: { required: bool(1), in: text(2), description: text(3), name: text(4), type: text(5), format: text(6), uniqueItems: bool(19) },
  extensions: 22,
};

/** Also encodes a part of a document's members: the parts can be concatenated. */
export function encodeSwagger(document: Partial<SwaggerDocument>): Bytes {
  const writer = new WireWriter();
  writeMessage(writer, messages.Document, document);
  return writer.finish();
}

/** One entry of `paths` or `definitions`. */
export function encodeSwaggerEntry(section: "paths" | "definitions", name: string, value: Value): Bytes {
  const field = messages.Document.fields[section] as FieldForm;
  const writer = new WireWriter();
  writeNamed(writer, field.entries as number, name, () => writeValue(writer, field, 2, value));
  return writer.finish();
}

/** The member `section` with these entries, in pieces. */
export function joinSwaggerEntries(section: "paths" | "definitions", entries: readonly Uint8Array[]): Uint8Array[] {
  const writer = new WireWriter();
  writer.varint(entries.reduce((sum, entry) => sum + entry.length, 0));
  writer.tag((messages.Document.fields[section] as FieldForm).number, 2);
  return [writer.finish(), ...entries];
}

// The writer goes from the end to the start, so everything here runs backwards.
function writeMessage(writer: WireWriter, form: MessageForm, value: Value): void {
  if (form.extensions !== undefined) {
    for (const [name, extension] of Object.entries(value).reverse()) {
      if (!name.startsWith("x-")) continue;
      writeNamed(writer, form.extensions, name, () => writeAny(writer, 2, extension));
    }
  }
  for (const [name, field] of fallingFields(form)) {
    const content = value[name];
    if (content === undefined) continue;
    if (field.entries !== undefined) writeEntries(writer, field, field.entries, content as Value);
    else if (Array.isArray(content)) for (const element of [...content].reverse()) writeValue(writer, field, field.number, element);
    else writeValue(writer, field, field.number, content);
  }
}

const fallingFieldsOf = new WeakMap<MessageForm, readonly (readonly [string, FieldForm])[]>();

function fallingFields(form: MessageForm): readonly (readonly [string, FieldForm])[] {
  const fields = getOrInsert(fallingFieldsOf, form, () => Object.entries(form.fields).sort(([, a], [, b]) => b.number - a.number));
  return fields;
}

function writeEntries(writer: WireWriter, field: FieldForm, entryNumber: number, entries: Value): void {
  const before = writer.length;
  for (const [name, entry] of Object.entries(entries).reverse())
    writeNamed(writer, entryNumber, name, () => writeValue(writer, field, 2, entry));
  writer.wrap(field.number, before);
}

function writeNamed(writer: WireWriter, number: number, name: string, writeContent: () => void): void {
  const before = writer.length;
  writeContent();
  const beforeName = writer.length;
  writer.text(name);
  writer.wrap(1, beforeName);
  writer.wrap(number, before);
}

function writeValue(writer: WireWriter, field: FieldForm, number: number, value: unknown): void {
  switch (field.type) {
    case "bool":
      writer.varint(value === true ? 1 : 0);
      return writer.tag(number, 0);
    case "integer":
      writer.int64(value as number);
      return writer.tag(number, 0);
    case "double":
      writer.double(value as number);
      return writer.tag(number, 1);
    case "any":
      return writeAny(writer, number, value);
    default: {
      const before = writer.length;
      if (field.type === "text") writer.text(value as string);
      else if (field.type === "SecurityRequirement") writeRequirement(writer, value as Readonly<Record<string, readonly string[]>>);
      else writeMessage(writer, field.type === "Parameter" ? parameterForm(value as Value) : messages[field.type], value as Value);
      const within = typeof field.within === "function" ? field.within(value as Value) : (field.within ?? []);
      for (const outer of [...within].reverse()) writer.wrap(outer, before);
      writer.wrap(number, before);
    }
  }
}

/** Values of any type travel as YAML. JSON is a part of it, and quicker to write for a scalar. */
function writeAny(writer: WireWriter, number: number, value: unknown): void {
  const before = writer.length;
  writer.text(typeof value === "object" ? formatYAML(value) : `${JSON.stringify(value)}\n`);
  writer.wrap(2, before);
  writer.wrap(number, before);
}

function writeRequirement(writer: WireWriter, scopes: Readonly<Record<string, readonly string[]>>): void {
  for (const [name, list] of Object.entries(scopes).reverse()) {
    writeNamed(writer, 1, name, () => {
      const before = writer.length;
      for (const scope of [...list].reverse()) {
        const beforeScope = writer.length;
        writer.text(scope);
        writer.wrap(1, beforeScope);
      }
      writer.wrap(2, before);
    });
  }
}

function parameterForm(parameter: Value): MessageForm {
  if (parameter["$ref"] !== undefined) return referenceForm;
  if (parameter["in"] === "body") return messages.BodyParameter;
  return parameter["in"] === "path" ? pathForm : queryForm;
}
