// A gRPC service for each built-in kind, whose messages hold the object itself: lenj.apps.v1.Deployments and its like.
//
// Owns:  the translation of their messages into those of ResourceService and back; its handlers do the work.
// Not:   the .proto files (proto/lenj/<group>/<version>; typed-services.golden.test.ts keeps them true).
import type { KubernetesObject, ResourceDeclaration } from "@lenj/apimachinery";
import type { RpcHandlers, RpcMethod } from "@lenj/grpc";
import { encodeWire } from "@lenj/proto/encode";
import {
  ContentType,
  DeleteCollectionRequest,
  DeleteRequest,
  GetRequest,
  type ListChunk,
  ListRequest,
  PatchRequest,
  type ResourceRef,
  typed,
  type WatchEvent,
  WatchEvent_Type,
  WatchRequest,
  type Object as WireObject,
} from "@lenj/proto/lenj";
import type { ObjectCodec } from "../core/codec.js";
import type { ResourceHandlers } from "./resource-service.js";
import type { GrpcService } from "./service.js";

/** The methods of a kind's service by name, each with the handler behind it. A kind has those whose verb it has. */
export const typedMethods = {
  Get: "get",
  List: "list",
  Watch: "watch",
  Create: "create",
  Update: "update",
  UpdateStatus: "update",
  Patch: "patch",
  Delete: "delete",
  DeleteCollection: "deleteCollection",
} as const satisfies Readonly<Record<string, keyof ResourceHandlers>>;
export type TypedMethod = keyof typeof typedMethods;

export function methodsOf({ verbs, subresources }: ResourceDeclaration): TypedMethod[] {
  const hasStatus = subresources.some(({ name }) => name === "status");
  const known: ReadonlySet<string> = new Set(verbs);
  return (Object.keys(typedMethods) as TypedMethod[]).filter(
    (method) => known.has(typedMethods[method].toLowerCase()) && (method !== "UpdateStatus" || hasStatus),
  );
}

/** `NetworkPolicies`: the plural with the capitals of the kind. */
export function serviceNameOf({ gvk, plural }: ResourceDeclaration): string {
  const { kind } = gvk;
  let shared = 0;
  while (shared < kind.length && kind[shared]?.toLowerCase() === plural[shared]) shared += 1;
  return kind.slice(0, shared) + plural.slice(shared);
}

/** `lenj.rbac.v1` for rbac.authorization.k8s.io/v1. */
export function packageOf({ gvk: { group, version } }: ResourceDeclaration): string {
  return `lenj.${group === "" ? "core" : (group.split(".")[0] as string)}.${version}`;
}

export function createTypedServices(
  declarations: readonly ResourceDeclaration[],
  codec: ObjectCodec,
  service: ResourceHandlers,
): GrpcService[] {
  return declarations
    .filter(({ gvk }) => codec.hasProtobuf(gvk))
    .map((declaration) => {
      const name = `${packageOf(declaration)}.${serviceNameOf(declaration)}`;
      const methods = methodsOf(declaration);
      return {
        name,
        definition: Object.fromEntries(
          methods.map((method) => [
            method,
            {
              path: `/${name}/${method}`,
              requestStream: false,
              responseStream: method === "List" || method === "Watch",
              ...translationOf(declaration, codec)[method],
            } satisfies RpcMethod,
          ]),
        ),
        handlers: Object.fromEntries(methods.map((method) => [method, service[typedMethods[method]]])) as RpcHandlers,
      };
    });
}

/** What the handlers answer with; each method's translation reads its own. */
type Answer = WireObject & ListChunk & WatchEvent;
interface Translation {
  requestDeserialize(bytes: Buffer): object;
  responseSerialize(answer: Answer): Buffer;
}

const accept = ContentType.CONTENT_TYPE_MESSAGE;
const nothing = Buffer.alloc(0);
const statusKind = { group: "", version: "v1", kind: "Status" } as const;

function translationOf(declaration: ResourceDeclaration, codec: ObjectCodec): Readonly<Record<TypedMethod, Translation>> {
  const { gvk, plural } = declaration;
  // Group, version and resource are the service's own, whatever the client says.
  const refOf = (ref: Partial<ResourceRef> | undefined, subresource = ref?.subresource ?? ""): ResourceRef => ({
    group: gvk.group,
    version: gvk.version,
    resource: plural,
    subresource,
    namespace: ref?.namespace ?? "",
    name: ref?.name ?? "",
  });
  const reads =
    <Request extends { ref?: ResourceRef | undefined }>(type: { decode(bytes: Uint8Array): Request }) =>
    (bytes: Buffer): object => {
      const request = type.decode(bytes);
      return { ...request, ref: refOf(request.ref), accept, isTyped: true };
    };
  const writes =
    (subresource: string, isNamed: boolean) =>
    (bytes: Buffer): object => {
      const { object, options } = typed.Write.decode(bytes);
      const { name = "", namespace = "" } = typed.Head.decode(object).metadata ?? {};
      const ref = refOf({ namespace, name: isNamed ? name : "" }, subresource);
      return { ref, object: { contentType: accept, data: object, warnings: [] }, options, isTyped: true };
    };
  const object = ({ data }: WireObject): Buffer => data;
  const none = (): Buffer => nothing;
  return {
    Get: { requestDeserialize: reads(GetRequest), responseSerialize: object },
    List: { requestDeserialize: reads(ListRequest), responseSerialize: encodeList },
    Watch: { requestDeserialize: reads(WatchRequest), responseSerialize: (event) => encodeEvent(event, codec) },
    Create: { requestDeserialize: writes("", false), responseSerialize: object },
    Update: { requestDeserialize: writes("", true), responseSerialize: object },
    UpdateStatus: { requestDeserialize: writes("status", true), responseSerialize: object },
    Patch: { requestDeserialize: reads(PatchRequest), responseSerialize: object },
    Delete: { requestDeserialize: reads(DeleteRequest), responseSerialize: none },
    DeleteCollection: { requestDeserialize: reads(DeleteCollectionRequest), responseSerialize: none },
  };
}

function encodeList({ items, resourceVersion, continue: next, remainingItemCount }: ListChunk): Buffer {
  return encodeWire(typed.List, { metadata: { resourceVersion, continue: next, remainingItemCount }, items });
}

function encodeEvent({ type, data }: WatchEvent, codec: ObjectCodec): Buffer {
  const isError = type === WatchEvent_Type.ERROR;
  const error = isError ? Buffer.from(codec.encodeMessage(JSON.parse(data.toString("utf8")) as KubernetesObject, statusKind)) : nothing;
  return encodeWire(typed.Event, { type, object: isError ? nothing : data, error });
}
