// Reads the body and the options of a REST request.

import {
  type DeleteOptions,
  isJSONObject,
  isStatusError,
  newBadRequest,
  newPlainError,
  newUnsupportedMediaType,
  queryBoolean,
} from "@lenj/apimachinery";
import { hasChange } from "@lenj/component-base/emulation";
import { parseInteger } from "../core/list-options.js";
import { bodyEncoding } from "../core/media-type.js";
import type { RequestBody } from "../handlers/body.js";
import type { Call, WriteOptions } from "../handlers/call.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import { checkWriteOptions, rawWriteOptions, type WriteOptionsKind } from "../handlers/write-options.js";
import type { Exchange } from "./exchange.js";

/** Larger bodies are refused. Source: generic apiserver MaxRequestBodyBytes. */
export const bodyLimitBytes = 3 * 1024 * 1024;

export function writeOptions(exchange: Exchange, kind: WriteOptionsKind, call: Call): WriteOptions {
  return checkWriteOptions(rawWriteOptions(exchange.query), kind, call.userAgent);
}

/** Throws StatusError UnsupportedMediaType for encodings that objects do not come in. */
export async function readObjectBody(context: HandlerContext, exchange: Exchange): Promise<RequestBody> {
  const encoding = encodingOf(exchange);
  const bytes = await exchange.readBody(bodyLimitBytes);
  return { bytes, encoding, parsed: encoding === "yaml" ? await context.parseLargeYAML?.(bytes, exchange.signal) : undefined };
}

function encodingOf(exchange: Exchange): RequestBody["encoding"] {
  const encoding = bodyEncoding(exchange.header("content-type"));
  if (encoding !== undefined) return encoding;
  throw newUnsupportedMediaType(["application/json", "application/yaml", "application/vnd.kubernetes.protobuf"]);
}

/** From the body, or from the query where there is none. */
export async function readDeleteOptions(context: HandlerContext, exchange: Exchange, call: Call): Promise<DeleteOptions> {
  const body = await exchange.readBody(bodyLimitBytes);
  if (body.length > 0) {
    const encoding = encodingOf(exchange);
    const parsed = encoding === "yaml" ? await context.parseLargeYAML?.(body, exchange.signal) : undefined;
    let object: unknown;
    try {
      ({ object } = context.codec.decode(body, encoding, { group: "", version: "v1", kind: "DeleteOptions" }, parsed));
    } catch (error) {
      throw !hasChange("undecodableOptionsAreBadRequests", context) && isStatusError(error, "BadRequest")
        ? newPlainError(error.message)
        : error;
    }
    if (!isJSONObject(object)) throw newBadRequest("DeleteOptions must be an object");
    call.audit.requestObject(() => ({ ...object, apiVersion: "meta.k8s.io/__internal" }));
    return { ...object, ignoreStoreReadErrorWithClusterBreakingPotential: undefined } as DeleteOptions;
  }
  const { query } = exchange;
  const grace = parseInteger(query.get("gracePeriodSeconds"));
  const policy = query.get("propagationPolicy");
  const dryRun = query.getAll("dryRun");
  const preconditions = Object.fromEntries(
    ["uid", "resourceVersion"].flatMap((name) => (query.get(name) ? [[name, query.get(name)]] : [])),
  );
  return {
    ...(grace !== undefined && { gracePeriodSeconds: grace }),
    ...(policy !== null && { propagationPolicy: policy }),
    ...(query.has("orphanDependents") && { orphanDependents: queryBoolean(query, "orphanDependents") }),
    ...(Object.keys(preconditions).length > 0 && { preconditions }),
    ...(dryRun.length > 0 && { dryRun }),
  };
}
