// lenj.api.v1.SchemaService: discovery, and the conversion of manifests, so that no client needs the JSON mapping of Kubernetes' protobuf.

import { isJSONObject, type KubernetesObject, newBadRequest, parseAPIVersion } from "@lenj/apimachinery";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";
import type { UnaryHandler } from "@lenj/grpc";
import type { DecodeRequest, DecodeResponse, DiscoverRequest, DiscoverResponse } from "@lenj/proto/lenj";
import { yamlDocumentsOf } from "../core/codec.js";
import { verbsOf } from "../core/discovery.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import type { Pipeline } from "../request/pipeline.js";
import { bodyLimitBytes } from "../rest/request-body.js";
import { tooLarge } from "./bodies.js";
import { CallServer } from "./calls.js";

export interface SchemaHandlers {
  readonly discover: UnaryHandler<DiscoverRequest, DiscoverResponse>;
  readonly decode: UnaryHandler<DecodeRequest, DecodeResponse>;
}

export function createSchemaService(context: HandlerContext, pipeline: Pipeline): SchemaHandlers {
  const server = new CallServer(context, pipeline);
  return {
    discover: server.nonResource("/apis", () => ({
      resources: context.resources().all.map(({ declaration, declaration: { gvk, plural, scope, subresources } }) => ({
        ...gvk,
        resource: plural,
        namespaced: scope === "Namespaced",
        verbs: [...verbsOf(declaration)],
        subresources: subresources.map(({ name }) => name),
      })),
    })),
    decode: server.nonResource("/openapi/v3", async ({ manifests, withMessages }: DecodeRequest, signal) => ({
      objects: (await readObjects(context, manifests, signal)).map((object) => {
        const json = Buffer.from(stringifyExactJSON(object));
        return { json, message: withMessages ? messageOf(context, object, json) : Buffer.alloc(0) };
      }),
    })),
  };
}

async function readObjects(context: HandlerContext, manifests: Buffer, signal: AbortSignal): Promise<KubernetesObject[]> {
  if (manifests.length > bodyLimitBytes) throw tooLarge();
  const parsed = await context.parseLargeYAML?.(manifests, signal);
  try {
    return yamlDocumentsOf(manifests, parsed).flatMap(({ value }, position) => {
      if (value === null || value === undefined) return [];
      const items = isJSONObject(value) && value["kind"] === "List" ? [value["items"] ?? []].flat() : [value];
      if (!items.every(isJSONObject)) throw new Error(`document ${position + 1} is not an object`);
      return items as KubernetesObject[];
    });
  } catch (error) {
    throw newBadRequest(`invalid manifest: ${(error as Error).message}`);
  }
}

/** Strict, because a message has no place for an unknown field. */
function messageOf({ codec }: HandlerContext, { apiVersion = "", kind = "" }: KubernetesObject, json: Buffer): Buffer {
  const gvk = { ...parseAPIVersion(String(apiVersion)), kind };
  if (!codec.hasProtobuf(gvk))
    throw newBadRequest(`kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)} has no protobuf message`);
  const { object, strictProblems } = codec.decode(json, "json", gvk);
  if (strictProblems.length > 0) throw newBadRequest(`invalid ${kind}: ${strictProblems.join(", ")}`);
  return Buffer.from(codec.encodeMessage(object, gvk));
}
