// lenj.api.v1.ResourceService and SchemaService as requests to the REST API.
import type { IncomingMessage } from "node:http";
import { buffer, json } from "node:stream/consumers";
import { isJSONObject } from "@lenj/apimachinery";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import type { RpcCall, RpcHandlers, RpcServerStream } from "@lenj/grpc";
import type * as api from "@lenj/proto/lenj";
import { ContentType } from "@lenj/proto/lenj";
import { acceptHeaderOf, decodeBody, decodeJSONEvent, decodeList, decodeProtobufEvent, encodeBody, protobufType } from "../wire.js";
import { RefusedError, type RestClient, type RestRequest, respondWith, unsupported } from "./rest.js";

/** In the order of PatchRequest.Type. */
const patchTypes = ["json-patch+json", "merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml"];
const badRequest = (message: string): RefusedError => new RefusedError({ code: 400, reason: "BadRequest", message });

/** `isNamed`: an empty name would address the whole collection. */
export function pathOf(ref: api.ResourceRef | undefined, isNamed: boolean): string {
  if (ref === undefined) throw badRequest("ref must be given");
  const { group, version, namespace, resource, name, subresource } = ref;
  if (isNamed && name === "") throw badRequest("name must be given");
  const scope = namespace === "" || (group === "" && resource === "namespaces") ? [] : ["namespaces", namespace];
  const parts = [group === "" ? "api" : "apis", group, version, ...scope, resource, ...(isNamed ? [name, subresource] : [])];
  return parts.map((part) => part && `/${encodeURIComponent(part)}`).join("");
}

const queryOf = ({ dryRun, fieldManager, fieldValidation }: Partial<api.WriteOptions> = {}): NonNullable<RestRequest["query"]> => ({
  dryRun: dryRun && "All",
  fieldManager,
  fieldValidation,
});

export function resourceHandlers(rest: RestClient): RpcHandlers {
  const open = (call: RpcCall, asked: RestRequest, accept: ContentType): Promise<IncomingMessage> =>
    rest.send(call, { ...asked, headers: { accept: acceptHeaderOf(accept) } });
  const unary = async (call: RpcCall, asked: RestRequest, accept = ContentType.CONTENT_TYPE_JSON): Promise<api.Object> => {
    const response = await open(call, asked, accept);
    const warnings = (response.headersDistinct["warning"] ?? []).map((text) => text.replace(/^\d+ \S+ "|"$|\\(.)/g, "$1"));
    return { ...decodeBody(await buffer(response), accept), warnings };
  };
  const write = (method: string, { ref, object, options, accept }: api.CreateRequest, call: RpcCall): Promise<api.Object> => {
    if (object === undefined) throw badRequest("object must be given");
    const path = pathOf(ref, method === "PUT" || Boolean(ref?.subresource));
    return unary(call, { method, path, query: queryOf(options), body: encodeBody(object) }, accept ?? object.contentType);
  };
  const remove = (call: RpcCall, asked: RestRequest, data: Uint8Array): Promise<api.Object> =>
    unary(call, { ...asked, method: "DELETE", body: { type: "application/json", data } });

  async function* list({ ref, accept, limit, ...query }: api.ListRequest, call: RpcCall): AsyncIterable<api.ListChunk> {
    const response = await open(call, { path: pathOf(ref, false), query: { ...query, limit: limit || undefined } }, accept);
    const { items, ...page } = decodeList(await buffer(response), accept);
    // One item each, so that no client needs a large message limit.
    for (const item of items) yield { ...page, items: [item], continue: "", last: false };
    yield { ...page, items: [], last: true };
  }

  async function* watch(request: api.WatchRequest, call: RpcCall): AsyncIterable<api.WatchEvent> {
    const { ref, accept, allowBookmarks, timeoutSeconds, ...selection } = request;
    const query = {
      ...selection,
      watch: true,
      allowWatchBookmarks: allowBookmarks,
      timeoutSeconds: timeoutSeconds || undefined,
      resourceVersionMatch: selection.sendInitialEvents && "NotOlderThan",
    };
    const response = await open(call, { path: pathOf(ref, false), query }, accept);
    call.sendHeaders?.([]);
    const isProtobuf = response.headers["content-type"]?.startsWith(protobufType) === true;
    for await (const frame of framesOf(response, isProtobuf))
      yield isProtobuf ? decodeProtobufEvent(frame, accept) : decodeJSONEvent(frame.toString());
  }

  return {
    get: ({ ref, resourceVersion, accept }: api.GetRequest, call: RpcCall) =>
      unary(call, { path: pathOf(ref, true), query: { resourceVersion } }, accept),
    list: (request: api.ListRequest, stream: RpcServerStream<api.ListChunk>) => respondWith(stream, list(request, stream)),
    watch: (request: api.WatchRequest, stream: RpcServerStream<api.WatchEvent>) => respondWith(stream, watch(request, stream)),
    create: (request: api.CreateRequest, call: RpcCall) => write("POST", request, call),
    update: (request: api.UpdateRequest, call: RpcCall) => write("PUT", request, call),
    patch: ({ ref, type, patch, options, force, accept }: api.PatchRequest, call: RpcCall) => {
      const body = { type: `application/${patchTypes[type]}`, data: patch };
      return unary(call, { method: "PATCH", path: pathOf(ref, true), query: { ...queryOf(options), force }, body }, accept);
    },
    delete: ({ ref, options }: api.DeleteRequest, call: RpcCall) => remove(call, { path: pathOf(ref, true) }, options),
    deleteCollection: ({ ref, options, ...query }: api.DeleteCollectionRequest, call: RpcCall) =>
      remove(call, { path: pathOf(ref, false), query }, options),
  };
}

/** An event in protobuf follows its length, and one in JSON is a line. */
async function* framesOf(chunks: AsyncIterable<Buffer>, hasLengths: boolean): AsyncIterable<Buffer> {
  let bytes = Buffer.alloc(0);
  const endOfFirst = (): number => (hasLengths ? (bytes.length < 4 ? 0 : 4 + bytes.readUInt32BE()) : bytes.indexOf("\n") + 1);
  for await (const chunk of chunks) {
    bytes = Buffer.concat([bytes, chunk]);
    for (let end = endOfFirst(); end > 0 && end <= bytes.length; end = endOfFirst()) {
      yield bytes.subarray(hasLengths ? 4 : 0, end);
      bytes = bytes.subarray(end);
    }
  }
}

interface DiscoveredGroup {
  readonly metadata: { readonly name?: string };
  readonly versions?: readonly { readonly version: string; readonly resources?: readonly DiscoveredResource[] }[];
}

interface DiscoveredResource {
  readonly resource: string;
  readonly responseKind?: { readonly kind: string };
  readonly scope: string;
  readonly verbs?: string[] | null;
  readonly subresources?: readonly { readonly subresource: string }[];
}

export function schemaHandlers(rest: RestClient): RpcHandlers {
  const headers = { accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList" };
  return {
    discover: async (_: api.DiscoverRequest, call: RpcCall): Promise<api.DiscoverResponse> => {
      const documents = await Promise.all(["/api", "/apis"].map(async (path) => json(await rest.send(call, { path, headers }))));
      const groups = (documents as { items: DiscoveredGroup[] }[]).flatMap(({ items }) => items);
      const resources = groups.flatMap(({ metadata, versions = [] }) =>
        versions.flatMap(({ version, resources = [] }) =>
          resources.map(({ resource, responseKind, scope, verbs, subresources = [] }) => ({
            group: metadata.name ?? "",
            version,
            resource,
            kind: responseKind?.kind ?? "",
            namespaced: scope === "Namespaced",
            verbs: verbs ?? [],
            subresources: subresources.map(({ subresource }) => subresource),
          })),
        ),
      );
      return { resources };
    },
    decode: ({ manifests, withMessages }: api.DecodeRequest): api.DecodeResponse => {
      if (withMessages) throw unsupported("Decoding a manifest to a message");
      return { objects: readObjects(manifests).map((one) => ({ json: Buffer.from(stringifyExactJSON(one)), message: Buffer.alloc(0) })) };
    },
  };
}

function readObjects(manifests: Uint8Array): object[] {
  try {
    return parseYAMLDocuments(manifests, { exactIntegers: true }).flatMap(({ value }, position) => {
      if (value === null || value === undefined) return [];
      const items = isJSONObject(value) && value["kind"] === "List" ? [value["items"] ?? []].flat() : [value];
      if (!items.every(isJSONObject)) throw new Error(`document ${position + 1} is not an object`);
      return items;
    });
  } catch (error) {
    throw badRequest(`invalid manifest: ${messageOf(error)}`);
  }
}
