// ApiClient over lenj.api.v1, whatever carries its messages: an HTTP/2 channel, or a server in the same process.
//
// Not:   retrying (callers and informers decide) beyond one case, caching.
// A read whose server went away is asked once more: behind the same address there may be others.
// Bodies are JSON: parsing it is native, and one representation serves both transports.

import type { MethodDefinition, ServiceError } from "@grpc/grpc-js";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { grpcStatus } from "@lenj/grpc/status";
import {
  ContentType,
  PatchRequest_Type,
  type ResourceRef,
  ResourceServiceService,
  WatchEvent_Type,
  type Object as WireObject,
} from "@lenj/proto/lenj";
import type {
  ApiClient,
  CallOptions,
  CreateOptions,
  DeleteOptions,
  GroupVersionResource,
  KubeObject,
  ListOptions,
  ListResult,
  ObjectKey,
  Patch,
  SelectOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "../../api-client.js";
import type { WriteCause } from "../../cause.js";
import { isApiError, NO_RESPONSE_CODE } from "../../errors.js";
import { encodeDeleteOptions } from "../delete-options.js";
import { encodeBody, encodeUnrounded, mayBeRounded } from "../encode-body.js";

/** Carries calls of ResourceService. Errors are ApiErrors, or the reason of an aborted signal. */
export interface ResourceTransport {
  unary<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, signal: AbortSignal | undefined, cause?: WriteCause): Promise<Res>;
  /** Leaving the loop cancels the call. */
  stream<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, signal: AbortSignal | undefined): AsyncIterable<Res>;
  close(): void | Promise<void>;
}

const patchTypes: Readonly<Record<Patch["type"], PatchRequest_Type>> = {
  json: PatchRequest_Type.JSON_PATCH,
  merge: PatchRequest_Type.MERGE_PATCH,
  strategic: PatchRequest_Type.STRATEGIC_MERGE_PATCH,
  apply: PatchRequest_Type.APPLY_PATCH,
};

const eventTypes = {
  [WatchEvent_Type.ADDED]: "ADDED",
  [WatchEvent_Type.MODIFIED]: "MODIFIED",
  [WatchEvent_Type.DELETED]: "DELETED",
  [WatchEvent_Type.BOOKMARK]: "BOOKMARK",
  [WatchEvent_Type.ERROR]: "ERROR",
} as const;

export class ResourceServiceClient implements ApiClient {
  readonly #transport: ResourceTransport;
  readonly #fieldManager: string;

  /** `userAgent`: "kubelet/v1"; its first word is the default field manager. */
  constructor(transport: ResourceTransport, userAgent = "") {
    this.#transport = transport;
    this.#fieldManager = userAgent.split("/")[0] ?? "";
  }

  async get<T extends KubeObject>(
    gvr: GroupVersionResource,
    key: ObjectKey,
    options?: CallOptions & { readonly subresource?: string },
  ): Promise<T> {
    return decode<T>(await this.#read(refOf(gvr, { ...key, subresource: options?.subresource }), options?.signal));
  }

  #read(ref: ResourceRef, signal: AbortSignal | undefined): Promise<WireObject> {
    const request = { ref, resourceVersion: "", accept: ContentType.CONTENT_TYPE_JSON };
    return readTwice(() => this.#transport.unary(ResourceServiceService.get, request, signal), signal);
  }

  async list<T extends KubeObject>(gvr: GroupVersionResource, options: ListOptions = {}): Promise<ListResult<T>> {
    const request = {
      ref: refOf(gvr, { namespace: options.namespace }),
      ...selectorsOf(options),
      resourceVersion: options.resourceVersion ?? "",
      resourceVersionMatch: options.resourceVersionMatch ?? "",
      limit: options.limit ?? 0,
      continue: options.continue ?? "",
      accept: ContentType.CONTENT_TYPE_JSON,
    };
    return readTwice(async () => {
      const items: T[] = [];
      let resourceVersion = "";
      let continueToken = "";
      for await (const chunk of this.#transport.stream(ResourceServiceService.list, request, options.signal)) {
        for (const item of chunk.items) items.push(JSON.parse(decodeUTF8(item)) as T);
        resourceVersion = chunk.resourceVersion;
        continueToken = chunk.continue;
      }
      return { items, resourceVersion, ...(continueToken !== "" && { continue: continueToken }) };
    }, options.signal);
  }

  async *watch<T extends KubeObject>(gvr: GroupVersionResource, options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>, void> {
    const request = {
      ref: refOf(gvr, { namespace: options.namespace }),
      ...selectorsOf(options),
      resourceVersion: options.resourceVersion ?? "",
      allowBookmarks: options.allowBookmarks ?? false,
      sendInitialEvents: options.sendInitialEvents ?? false,
      timeoutSeconds: options.timeoutSeconds ?? 0,
      accept: ContentType.CONTENT_TYPE_JSON,
    };
    for await (const event of this.#transport.stream(ResourceServiceService.watch, request, options.signal)) {
      const type = eventTypes[event.type as keyof typeof eventTypes];
      if (type !== undefined) yield { type, object: JSON.parse(decodeUTF8(event.data)) } as WatchEvent<T>;
    }
  }

  async create<T extends KubeObject, R extends KubeObject = T>(
    gvr: GroupVersionResource,
    object: T,
    options: CreateOptions = {},
  ): Promise<R> {
    const namespace = options.namespace ?? object.metadata?.namespace;
    const ref = refOf(gvr, { namespace, name: options.name, subresource: options.subresource });
    const request = { ref, object: encode(encodeBody(object)), options: this.#writeOptions(options) };
    return decode<R>(await this.#transport.unary(ResourceServiceService.create, request, options.signal, options.cause));
  }

  async update<T extends KubeObject>(gvr: GroupVersionResource, object: T, options: WriteOptions = {}): Promise<T> {
    const { namespace, name } = object.metadata ?? {};
    const ref = refOf(gvr, { namespace, name, subresource: options.subresource });
    let body = encodeBody(object);
    if (mayBeRounded(body)) body = await encodeUnrounded(object, this.#read({ ...ref, subresource: "" }, options.signal).then(textOf));
    const request = { ref, object: encode(body), options: this.#writeOptions(options) };
    return decode<T>(await this.#transport.unary(ResourceServiceService.update, request, options.signal, options.cause));
  }

  async patch<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, patch: Patch, options: WriteOptions = {}): Promise<T> {
    const request = {
      ref: refOf(gvr, { ...key, subresource: options.subresource }),
      type: patchTypes[patch.type],
      patch: encodeUTF8(encodeBody(patch.body)),
      options: this.#writeOptions(options),
      force: patch.force ?? false,
      accept: ContentType.CONTENT_TYPE_JSON,
    };
    return decode<T>(await this.#transport.unary(ResourceServiceService.patch, request, options.signal, options.cause));
  }

  async delete(gvr: GroupVersionResource, key: ObjectKey, options: DeleteOptions = {}): Promise<void> {
    await this.#transport.unary(
      ResourceServiceService.delete,
      { ref: refOf(gvr, key), options: encodeUTF8(encodeDeleteOptions(options)) },
      options.signal,
      options.cause,
    );
  }

  async deleteCollection(gvr: GroupVersionResource, select: SelectOptions, options: DeleteOptions = {}): Promise<void> {
    const request = {
      ref: refOf(gvr, { namespace: select.namespace }),
      ...selectorsOf(select),
      options: encodeUTF8(encodeDeleteOptions(options)),
    };
    await this.#transport.unary(ResourceServiceService.deleteCollection, request, options.signal, options.cause);
  }

  async close(): Promise<void> {
    await this.#transport.close();
  }

  #writeOptions(options: WriteOptions): { dryRun: boolean; fieldManager: string; fieldValidation: string } {
    return {
      dryRun: options.dryRun ?? false,
      fieldManager: options.fieldManager ?? this.#fieldManager,
      fieldValidation: options.fieldValidation ?? "",
    };
  }
}

async function readTwice<T>(read: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (signal?.aborted || !isBrokenOff(error)) throw error;
    return read();
  }
}

/** The connection ended under the call. One that timed out, or could not be opened, would do so again. */
function isBrokenOff(error: unknown): boolean {
  const { code, details = "" } =
    ((isApiError(error) && error.code === NO_RESPONSE_CODE ? error.cause : undefined) as Partial<ServiceError>) ?? {};
  return code === grpcStatus.UNAVAILABLE && !details.startsWith("No connection established");
}

interface RefParts {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly subresource?: string | undefined;
}

function refOf(gvr: GroupVersionResource, parts: RefParts): ResourceRef {
  return { ...gvr, namespace: parts.namespace ?? "", name: parts.name ?? "", subresource: parts.subresource ?? "" };
}

function selectorsOf(select: SelectOptions): { labelSelector: string; fieldSelector: string } {
  return { labelSelector: select.labelSelector ?? "", fieldSelector: select.fieldSelector ?? "" };
}

function encode(json: string): WireObject {
  return { contentType: ContentType.CONTENT_TYPE_JSON, data: encodeUTF8(json), warnings: [] };
}

const textOf = (object: WireObject): string => decodeUTF8(object.data);
const decode = <T>(object: WireObject): T => JSON.parse(textOf(object)) as T;
