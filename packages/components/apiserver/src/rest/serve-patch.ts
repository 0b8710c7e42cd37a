// PATCH requests over REST, server-side apply included.
import { type JSONValue, newBadRequest, queryBoolean } from "@lenj/apimachinery";
import { onlyDocument } from "@lenj/apimachinery/yaml";
import { type Bytes, decodeUTF8 } from "@lenj/base/bytes";
import { type ParsedYAML, yamlDocumentsOf } from "../core/codec.js";
import { mediaTypeOf } from "../core/media-type.js";
import type { PatchRequest, PatchType } from "../handlers/call.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import { parsePatch, patchObject, unsupportedByCustomResources } from "../handlers/patch.js";
import { checkWriteOptions, rawWriteOptions } from "../handlers/write-options.js";
import type { Exchange } from "./exchange.js";
import { bodyLimitBytes } from "./request-body.js";
import { representationFor, sendState } from "./respond.js";

export async function servePatch({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  const { state, isNew } = await patchObject(context, call, await readPatch({ context, call, exchange }));
  await sendState(answer, isNew ? 201 : 200, declaration, state, representation);
}

const patchTypes: Readonly<Record<string, PatchType>> = {
  "application/json-patch+json": "json",
  "application/merge-patch+json": "merge",
  "application/strategic-merge-patch+json": "strategic",
  "application/apply-patch+yaml": "apply",
};

export const patchTypeOf = (exchange: Exchange): PatchType | undefined => patchTypes[mediaTypeOf(exchange.header("content-type"))];

export async function readPatch({
  context,
  call,
  exchange,
}: Pick<ResourceRequest, "context" | "call" | "exchange">): Promise<PatchRequest> {
  const type = patchTypeOf(exchange);
  // The router has refused other types for a built-in kind.
  if (type === undefined || (type === "strategic" && call.endpoint.declaration.definition !== undefined))
    throw unsupportedByCustomResources();
  const body = await exchange.readBody(bodyLimitBytes);
  const force = queryBoolean(exchange.query, "force");
  const options = checkWriteOptions(
    { ...rawWriteOptions(exchange.query), isApply: type === "apply", force },
    "PatchOptions",
    call.userAgent,
  );
  const parsed = type === "apply" ? await context.parseLargeYAML?.(body, exchange.signal) : undefined;
  const text = decodeUTF8(body);
  return context.slicer.stage(body, () => ({
    type,
    text,
    options,
    force: force ?? false,
    ...(type === "apply" ? parseConfiguration(body, parsed) : parsePatch(text)),
  }));
}

/** A configuration to apply: YAML, of which JSON is a part. Throws StatusError BadRequest. */
export function parseConfiguration(body: Bytes, parsed: ParsedYAML | undefined): { patch: JSONValue; strictProblems: readonly string[] } {
  try {
    const { value, duplicates } = onlyDocument(yamlDocumentsOf(body, parsed));
    return { patch: value as JSONValue, strictProblems: duplicates };
  } catch (error) {
    throw newBadRequest(`error decoding YAML: error converting YAML to JSON: ${(error as Error).message}`);
  }
}
