// Calls of gRPC on the server's one way of requests: what they are about, and how they end.

import { newBadRequest, newMethodNotSupported, StatusError, type Verb } from "@lenj/apimachinery";
import { abortable } from "@lenj/base";
import { type Bytes, encodeUTF8 } from "@lenj/base/bytes";
import type { RpcCall, RpcFields, RpcServerStream, ServerStreamHandler, UnaryHandler } from "@lenj/grpc";
import type { apiregistrationv1 } from "@lenj/proto/k8s";
import type { ResourceRef } from "@lenj/proto/lenj";
import { nameInFieldSelector, parseRequestInfo, type RequestInfo } from "../core/request-info.js";
import { callCredentials, peerAddressOf, userAgentOf } from "../drivers/grpc/credentials.js";
import { type Call, callOf, spansNamespaces } from "../handlers/call.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import type { Pipeline } from "../request/pipeline.js";
import type { Arrival, RequestRecord } from "../request/record.js";
import { type Endpoint, endpointOf, findSubresource, type ServedResources } from "../resources/served-resources.js";
import { isExpected, statusOf } from "../rest/respond.js";
import { checkVerb, unknownPath, unknownSubresource } from "../rest/routes.js";
import { type CallFailure, connectionReset, failureOf } from "./service-errors.js";

/** What requests have in common. */
export interface Addressing {
  readonly ref?: ResourceRef | undefined;
  /** The response is decoded as the resource's own kind. */
  readonly isTyped?: boolean;
  /** The call is PodService's, which relays to a kubelet. */
  readonly isConnection?: boolean;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  readonly options?: { readonly dryRun?: boolean } | Bytes | undefined;
}

const namedVerbs: readonly Verb[] = ["get", "update", "patch", "delete"];
const noRef: ResourceRef = { group: "", version: "", resource: "", namespace: "", name: "", subresource: "" };
/** Texts that REST puts into Warning headers, in UTF-8. Messages that have a place for warnings carry them there, too. */
const warningKey = "lenj-warning-bin";

export class CallServer {
  constructor(
    readonly context: HandlerContext,
    readonly pipeline: Pipeline,
  ) {}

  unary<Req extends Addressing, Res>(verb: Verb, run: (call: Call, request: Req) => Promise<Res>): UnaryHandler<Req, Res> {
    return (request, rpcCall) => {
      const address = this.#addressOf(request, verb);
      return this.#serveUnary(rpcCall, arrivalOf(rpcCall, address, verb), (record, signal) =>
        run(this.#open(record, address, signal), request),
      );
    };
  }

  /** A call that is authorized and audited as a GET of `path`. */
  nonResource<Req, Res>(path: string, run: (request: Req, signal: AbortSignal) => Res | Promise<Res>): UnaryHandler<Req, Res> {
    const info = parseRequestInfo("GET", path, new URLSearchParams());
    return (request, rpcCall) =>
      this.#serveUnary(rpcCall, { ...arrivalOf(rpcCall, {}, "get"), info, uri: path }, async (_record, signal) => run(request, signal));
  }

  #serveUnary<Res>(rpcCall: RpcCall, arrival: Arrival, run: (record: RequestRecord, signal: AbortSignal) => Promise<Res>): Promise<Res> {
    return new Promise((resolve, reject) => {
      void this.pipeline.serve(arrival, {
        dispatch: async (record, signal) => {
          const response = await run(record, signal);
          begin(rpcCall, record, arrival.info.verb === "create" ? 201 : 200);
          resolve(response);
        },
        refuse: async (record, error) => reject(this.#failure(record, error)),
      });
    });
  }

  streaming<Req extends Addressing, Res>(
    verb: "list" | "watch",
    run: (call: Call, request: Req) => AsyncIterable<Res>,
  ): ServerStreamHandler<Req, Res> {
    return (request, stream) => {
      this.serveStream(stream, request, verb, async (call, begin) => {
        const messages = run(call, request);
        // Clients learn that a watch stands before anything happens.
        if (verb === "watch") begin();
        for await (const message of messages) {
          begin();
          await writeMessage(stream, message, call.signal);
        }
      });
    };
  }

  /** A call that answers with a stream: `run` writes it, and says before the first message that the answer begins. */
  serveStream<Res>(
    stream: RpcServerStream<Res>,
    request: Addressing,
    verb: Verb,
    run: (call: Call, begin: () => void) => Promise<void>,
  ): void {
    const address = this.#addressOf(request, verb);
    void this.pipeline.serve(arrivalOf(stream, address, verb), {
      dispatch: async (record, signal) => {
        await run(this.#open(record, address, signal), () => begin(stream, record, 200));
        stream.end();
      },
      refuse: async (record, error) => stream.fail(this.#failure(record, error)),
    });
  }

  /**
   * Without the parts that no REST path has: the namespace of a cluster-scoped resource, and the name of a new object. Handlers ignore
   * them, so authorization must not see them. Otherwise a RoleBinding would grant access to nodes.
   */
  #addressOf(request: Addressing, verb: Verb): Addressing {
    const { ref } = request;
    if (ref === undefined) return request;
    const isClusterScoped = this.context.resources().find(ref.group, ref.version, ref.resource)?.declaration.scope === "Cluster";
    const isNew = verb === "create" && ref.subresource === "";
    return { ...request, ref: { ...ref, namespace: isClusterScoped ? "" : ref.namespace, name: isNew ? "" : ref.name } };
  }

  #open(record: RequestRecord, { ref, isTyped, isConnection }: Addressing, signal: AbortSignal): Call {
    if (ref === undefined) throw newBadRequest("ref must be given");
    const verb = record.arrival.info.verb as Verb;
    const endpoint = this.#endpointOf(ref);
    const { declaration, subresource } = endpoint;
    checkVerb(endpoint, verb);
    if (declaration.deprecationWarning !== undefined) record.warnings.add(declaration.deprecationWarning);
    // Permission to use such a subresource is no permission to read or change its object.
    if (!isConnection && this.context.proxies.has(`${ref.group}/${ref.resource}/${ref.subresource}`))
      throw newMethodNotSupported({ group: ref.group, resource: `${ref.resource}/${ref.subresource}` }, verb);
    // A CRD may have been created or replaced since #addressOf().
    if (declaration.scope === "Cluster" && ref.namespace !== "") throw unknownPath();
    if (isTyped && subresource !== undefined && subresource.gvk.kind !== declaration.gvk.kind)
      throw newBadRequest(
        `subresource "${subresource.name}" is a ${subresource.gvk.kind}, not a ${declaration.gvk.kind}: use lenj.api.v1.ResourceService`,
      );
    if (ref.name === "" && (subresource !== undefined || namedVerbs.includes(verb))) throw newBadRequest("name must be given");
    if (declaration.scope === "Namespaced" && ref.namespace === "" && (ref.name !== "" || !spansNamespaces(verb)))
      throw newBadRequest("namespace must be given");
    return callOf(record, { endpoint, namespace: ref.namespace, name: ref.name, signal });
  }

  #endpointOf(ref: ResourceRef): Endpoint {
    const resources = this.context.resources();
    const service = `${ref.version}.${ref.group}`;
    if (isExtension(resources, service)) throw servedOverREST(service);
    const resource = resources.find(ref.group, ref.version, ref.resource);
    if (resource === undefined) throw unknownPath();
    const { declaration } = resource;
    const subresource = ref.subresource === "" ? undefined : findSubresource(declaration, ref.subresource);
    if (ref.subresource !== "" && subresource === undefined) throw unknownSubresource(declaration, ref.name);
    return endpointOf(resource, subresource);
  }

  #failure(record: RequestRecord, error: unknown): CallFailure {
    const { arrival, auditID } = record;
    if (record.isResponseDropped) return connectionReset();
    if (!arrival.signal.aborted && !isExpected(error))
      this.context.logger.error("Request failed", { auditID, method: arrival.method, path: arrival.info.path, error });
    const status = statusOf(error);
    record.answerBegins(arrival.signal.aborted ? 499 : status.code);
    return record.isResponseDropped ? connectionReset() : failureOf(status, fieldsOf(record));
  }
}

/** Whether another server answers for a group and version. */
function isExtension(resources: ServedResources, service: string): boolean {
  const registered = resources.preferred("apiregistration.k8s.io", "apiservices")?.store?.cache.get(service)?.object;
  return (registered as apiregistrationv1.APIService | undefined)?.spec?.service !== undefined;
}

/** Extension servers speak REST alone. Our own client asks there when it meets the cause. */
function servedOverREST(service: string): StatusError {
  const message = `APIService ${JSON.stringify(service)} is served by an extension server, which is reached over REST only`;
  return new StatusError({
    kind: "Status",
    apiVersion: "v1",
    metadata: {},
    status: "Failure",
    message,
    reason: "NotAcceptable",
    details: { causes: [{ reason: "ServedOverREST", message }] },
    code: 406,
  });
}

/** Sends what REST puts into the headers of every answer. Once a call. */
function begin(rpcCall: RpcCall, record: RequestRecord, code: number): void {
  if (record.code !== undefined) return;
  record.answerBegins(code);
  if (record.isResponseDropped) throw connectionReset();
  rpcCall.sendHeaders?.(fieldsOf(record));
}

function fieldsOf({ answerHeaders, warnings }: RequestRecord): RpcFields {
  return [...Object.entries(answerHeaders), ...[...warnings.texts].map((text) => [warningKey, encodeUTF8(text)] as const)];
}

const methods: Readonly<Partial<Record<Verb, string>>> = {
  create: "POST",
  update: "PUT",
  patch: "PATCH",
  delete: "DELETE",
  deletecollection: "DELETE",
};

function arrivalOf(rpcCall: RpcCall, request: Addressing, verb: Verb): Arrival {
  const info = requestInfoOf(request, verb);
  const query = new URLSearchParams();
  if (verb === "watch") query.set("watch", "true");
  if (request.fieldSelector) query.set("fieldSelector", request.fieldSelector);
  if (request.labelSelector) query.set("labelSelector", request.labelSelector);
  const { options } = request;
  const isDryRun = options !== undefined && "dryRun" in options && options.dryRun === true;
  if (isDryRun) query.set("dryRun", "All");
  return {
    info,
    method: methods[verb] ?? "GET",
    uri: query.size === 0 ? info.path : `${info.path}?${query}`,
    userAgent: userAgentOf(rpcCall),
    remoteAddress: peerAddressOf(rpcCall),
    credentials: callCredentials(rpcCall),
    // What a user may select may be all that they may read.
    fieldSelector: request.fieldSelector,
    labelSelector: request.labelSelector,
    isUpgrade: false,
    dryRun: isDryRun ? "All" : "",
    signal: rpcCall.signal,
  };
}

/** As if the request had come over REST, so that policies and logs need not tell the two apart. */
function requestInfoOf({ ref = noRef, fieldSelector = "" }: Addressing, verb: Verb): RequestInfo {
  const { group, version, resource, namespace, name, subresource } = ref;
  const parts = [resource, name, subresource].filter((part) => part !== "");
  const isNamespaceItself = group === "" && resource === "namespaces";
  const scope = namespace === "" || isNamespaceItself ? [] : ["namespaces", namespace];
  const prefix = group === "" ? ["api", version] : ["apis", group, version];
  return {
    isResourceRequest: true,
    path: `/${[...prefix, ...scope, ...parts].join("/")}`,
    verb,
    apiPrefix: prefix[0] as string,
    apiGroup: group,
    apiVersion: version,
    namespace: isNamespaceItself ? name : namespace,
    resource,
    subresource,
    name: name !== "" || verb === "deletecollection" ? name : nameInFieldSelector(fieldSelector),
    parts,
  };
}

const nothing = (): void => {};

/** Resolves when there is room for more; rejects with the reason of `signal`. */
export async function writeMessage<Res>(stream: RpcServerStream<Res>, message: Res, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  if (stream.write(message)) return;
  await abortable(signal, (resolve) => {
    // Several may wait: both outputs of a command, say.
    const others = stream.onDrain;
    stream.onDrain = () => {
      stream.onDrain = nothing;
      others();
      resolve();
    };
  });
}
