// The encodings of an OpenAPI document, entry by entry. Entries are given in their v3 form.

import { type Bytes, encodeUTF8 } from "@lenj/base/bytes";
import type { PathItem } from "./paths.js";
import type { OpenAPISchema } from "./schemas.js";
import { component, pathItem, type SharedParameters, swaggerHead, swaggerTail } from "./swagger.js";
import { encodeSwagger, encodeSwaggerEntry, joinSwaggerEntries } from "./swagger-protobuf.js";

export interface DocumentForm {
  /** Adds the shared parameters that the encoded item refers to to `parameters`. */
  path(path: string, item: PathItem, parameters: SharedParameters): Uint8Array;
  schema(name: string, schema: OpenAPISchema): Uint8Array;
  /** The whole document, in pieces. */
  join(paths: readonly Uint8Array[], schemas: readonly Uint8Array[], parameters: SharedParameters): Uint8Array[];
}

const comma = encodeUTF8(",");

/** The members of a JSON object, without its braces. */
const members = (object: object): string => JSON.stringify(object).slice(1, -1);
const entry = (name: string, value: unknown): Bytes => encodeUTF8(members({ [name]: value }));
const separated = (entries: readonly Uint8Array[]): Uint8Array[] => entries.flatMap((bytes) => [comma, bytes]).slice(1);

const securitySchemes = {
  BearerToken: { description: "Bearer Token authentication", in: "header", name: "authorization", type: "apiKey" },
};

export const v3Form: DocumentForm = {
  path: entry,
  schema: entry,
  join: (paths, schemas) => [
    encodeUTF8(`{${members({ openapi: "3.0.0", info: swaggerHead.info })},"paths":{`),
    ...separated(paths),
    encodeUTF8('},"components":{"schemas":{'),
    ...separated(schemas),
    encodeUTF8(`},${members({ securitySchemes })}}}`),
  ],
};

export const swaggerForms: Readonly<Record<"json" | "protobuf", DocumentForm>> = {
  json: {
    path: (path, item, parameters) => entry(path, pathItem(item, parameters)),
    schema: (name, schema) => entry(name, component(schema)),
    join: (paths, schemas, parameters) => [
      encodeUTF8(`{${members(swaggerHead)},"paths":{`),
      ...separated(paths),
      encodeUTF8('},"definitions":{'),
      ...separated(schemas),
      encodeUTF8(`},${members(swaggerTail(parameters))}}`),
    ],
  },
  protobuf: {
    path: (path, item, parameters) => encodeSwaggerEntry("paths", path, pathItem(item, parameters)),
    schema: (name, schema) => encodeSwaggerEntry("definitions", name, component(schema)),
    join: (paths, schemas, parameters) => [
      encodeSwagger(swaggerHead),
      ...joinSwaggerEntries("paths", paths),
      ...joinSwaggerEntries("definitions", schemas),
      encodeSwagger(swaggerTail(parameters)),
    ],
  },
};
