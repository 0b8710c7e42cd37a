// One request in each form that the api-server accepts, and each form's response as the document that REST would have sent.
import { Agent, request as sendHTTPS } from "node:https";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import type { ServiceError } from "@grpc/grpc-js";
import { formatAPIVersion, type GroupVersionKind, type KubernetesObject, type ResourceDeclaration, type Status } from "@lenj/apimachinery";
import { decodeProtobuf, envelopeAround } from "@lenj/apimachinery/schema";
import { responseTo } from "@lenj/base";
import { packageOf, serviceNameOf } from "../typed-services.js";
import { type Reply, services } from "./stock-client.js";
import type { Twin } from "./twins.js";

export interface Request {
  readonly declaration: ResourceDeclaration;
  readonly method: keyof typeof httpMethods;
  readonly namespace?: string;
  readonly name?: string;
  readonly subresource?: string;
  readonly body?: object;
  readonly patch?: readonly [type: keyof typeof patchTypes, patch: object];
  readonly deleteOptions?: object;
  /** By their names in the gRPC messages. */
  readonly parameters?: Readonly<Record<string, string | number | boolean>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** The type of the last event that a watch reads. */
  readonly until?: string;
}

export interface Result {
  /** An object, a list, a watch's events, or a Status. */
  readonly document: unknown;
  readonly warnings: readonly string[];
  readonly error?: ServiceError;
}

const httpMethods = {
  Get: "GET",
  List: "GET",
  Watch: "GET",
  Create: "POST",
  Update: "PUT",
  Patch: "PATCH",
  Delete: "DELETE",
  DeleteCollection: "DELETE",
};
const patchTypes = {
  JSON_PATCH: "application/json-patch+json",
  MERGE_PATCH: "application/merge-patch+json",
  STRATEGIC_MERGE_PATCH: "application/strategic-merge-patch+json",
  APPLY_PATCH: "application/apply-patch+yaml",
};

export function callREST(twin: Twin, request: Request): Promise<Result> {
  const { declaration, method, subresource, patch, until } = request;
  // REST has no path for the parts of an address that gRPC ignores.
  const namespace = declaration.scope === "Cluster" ? undefined : request.namespace;
  const given = method === "Create" && subresource === undefined ? undefined : request.name;
  const [name, selected] = ["List", "Watch", "DeleteCollection"].includes(method) ? [undefined, given] : [given];
  const { group, version } = declaration.gvk;
  const parts = [
    group === "" ? "api" : "apis",
    group,
    version,
    namespace && `namespaces/${namespace}`,
    declaration.plural,
    name,
    subresource,
  ];
  const { dryRun, allowBookmarks, ...rest } = request.parameters ?? {};
  const query = Object.entries({
    ...rest,
    ...(selected && { fieldSelector: `metadata.name=${selected}` }),
    ...(dryRun === true && { dryRun: "All" }),
    ...(method === "Watch" && { watch: true, allowWatchBookmarks: allowBookmarks === true }),
    ...(rest["sendInitialEvents"] === true && { resourceVersionMatch: "NotOlderThan" }),
  }).map(([key, value]): [string, string] => [key, String(value)]);
  return fetchREST(twin, httpMethods[method], `/${parts.filter(Boolean).join("/")}?${new URLSearchParams(query)}`, {
    headers: { "content-type": patch === undefined ? "application/json" : patchTypes[patch[0]], ...request.headers },
    body: patch?.[1] ?? request.body ?? request.deleteOptions,
    until,
  });
}

const agent = new Agent({ keepAlive: true });

/** A response that is not JSON is returned as text. An upgrade is ended at once, and has no document. */
export async function fetchREST(
  { port, identity }: Twin,
  method: string,
  path: string,
  { headers = {}, body, until }: { headers?: Request["headers"]; body?: object | undefined; until?: string | undefined } = {},
): Promise<Result> {
  const content = body === undefined ? "" : JSON.stringify(body);
  const sent = sendHTTPS({
    host: "127.0.0.1",
    port,
    servername: "localhost",
    method,
    path,
    agent,
    ...identity,
    headers: { "user-agent": "tester/1", "content-length": Buffer.byteLength(content), ...headers },
  });
  const upgraded = new Promise<undefined>((resolve) => sent.once("upgrade", (_, socket) => resolve(void socket.destroy())));
  const response = await Promise.race([upgraded, responseTo(sent, content)]);
  if (response === undefined) return { document: undefined, warnings: [] };
  const warnings = [...String(response.headers["warning"]).matchAll(/299 - ("(?:\\.|[^"\\])*")/g)].map(
    ([, quoted = ""]) => JSON.parse(quoted) as string,
  );
  if (until === undefined || response.statusCode !== 200) {
    const received = await text(response);
    return { document: received.startsWith("{") ? JSON.parse(received) : received, warnings };
  }
  const events: { type: string }[] = [];
  for await (const line of createInterface(response)) if (events[events.push(JSON.parse(line)) - 1]?.type === until) break;
  response.destroy();
  return { document: events, warnings };
}

/** The fields of all responses of ResourceService and of the typed services. */
interface Message {
  readonly contentType?: string;
  readonly data?: Buffer;
  readonly items?: unknown[];
  readonly metadata?: ListMetadata;
  readonly type?: string;
  readonly object?: object;
  readonly error?: object;
}
interface ListMetadata {
  readonly resourceVersion?: string;
  readonly continue?: string;
  readonly remainingItemCount?: string | number;
}

/** ResourceService, with objects in one content type where the kind has it. */
export async function callResourceService(twin: Twin, request: Request, wanted: "JSON" | "PROTOBUF"): Promise<Result> {
  const { codec } = twin.test.handlerContext;
  const { declaration, body } = request;
  const kind = kindOf(request);
  const accept = `CONTENT_TYPE_${wanted}`;
  const object =
    body &&
    (wanted === "PROTOBUF" && codec.hasProtobuf(kind)
      ? { contentType: accept, data: codec.encodeProtobuf(normalized(twin, body, kind), kind) }
      : { data: json(body) });
  const { group, version } = declaration.gvk;
  const reply = await send(
    twin,
    `lenj.api.v1.ResourceService/${request.method}`,
    request,
    { object, accept },
    { group, version, resource: declaration.plural },
  );
  const decode = (bytes: unknown, { contentType }: Message): unknown =>
    contentType === "CONTENT_TYPE_PROTOBUF" ? decodeProtobuf(twin.test.schemas, bytes as Buffer) : JSON.parse(String(bytes));
  const content = (message: Message): unknown => decode(message.data, message);
  return resultOf(request, reply, { item: decode, object: content, event: content, listMetadata: (chunk) => chunk as ListMetadata });
}

/** `SERVICE/METHOD`, if a typed service can express the request. */
export function typedMethodOf(request: Request): string | undefined {
  const { declaration, method, subresource = "", namespace = "", name, body } = request;
  const service = `${packageOf(declaration)}.${serviceNameOf(declaration)}`;
  const typed = method === "Update" && subresource === "status" ? "UpdateStatus" : method;
  if (services.get(service)?.[typed] === undefined || kindOf(request).kind !== declaration.gvk.kind) return undefined;
  if (body === undefined) return `${service}/${typed}`;
  // A typed write takes its address from the object.
  const { metadata = {} } = body as KubernetesObject;
  const isAddressed =
    (declaration.scope === "Cluster" ? "" : (metadata.namespace ?? "")) === namespace && (name ?? metadata.name) === metadata.name;
  return isAddressed && (subresource === "" || typed === "UpdateStatus") ? `${service}/${typed}` : undefined;
}

/** The objects pass through the client's classes, so a field that the .proto files lack or misplace is lost. */
export async function callTyped(twin: Twin, request: Request, name: string): Promise<Result> {
  const { gvk } = request.declaration;
  const { Get, Create } = services.get(name.split("/")[0] ?? "") ?? {};
  const { responseSerialize, responseDeserialize } = (Get ?? Create) as NonNullable<typeof Get>;
  const { body, method } = request;
  const object = body && responseDeserialize(Buffer.from(twin.test.handlerContext.codec.encodeMessage(normalized(twin, body, gvk), gvk)));
  const decode = (message: unknown): unknown => {
    const bytes = responseSerialize(message as object);
    const { head, tail } = envelopeAround(gvk, bytes.length);
    return decodeProtobuf(twin.test.schemas, Buffer.concat([head, bytes, tail]));
  };
  return resultOf(request, await send(twin, name, request, { object }), {
    item: decode,
    object: method.startsWith("Delete") ? (empty) => empty : decode,
    event: ({ object, error }) => (error === undefined ? decode(object) : { kind: "Status", apiVersion: "v1", ...error, metadata: {} }),
    listMetadata: ({ metadata = {} }) => metadata,
  });
}

function send(twin: Twin, name: string, request: Request, content: object, resource: object = {}): Promise<Reply<Message>> {
  const { namespace, subresource, patch, deleteOptions, parameters, headers, until } = request;
  const message = {
    ...parameters,
    ...content,
    ref: { ...resource, namespace, name: request.name, subresource },
    ...(patch && { type: patch[0], patch: json(patch[1]) }),
    options: request.method.startsWith("Delete") ? deleteOptions && json(deleteOptions) : parameters,
  };
  return twin.client.call<Message>(name, [message], { headers, until: ({ type = "ADDED" }) => type === until });
}

interface Reader {
  object(message: Message): unknown;
  item(item: unknown, chunk: Message): unknown;
  event(message: Message): unknown;
  listMetadata(chunk: Message): ListMetadata;
}

function resultOf(
  { method, declaration: { gvk, definition } }: Request,
  { messages, warnings, error }: Reply<Message>,
  read: Reader,
): Result {
  if (error !== undefined) return failureOf(error, warnings);
  if (method === "Watch")
    return { warnings, document: messages.map((event) => ({ type: event.type ?? "ADDED", object: read.event(event) })) };
  if (method !== "List") {
    expect(messages).toHaveLength(1);
    return { warnings, document: read.object(messages[0] as Message) };
  }
  const { resourceVersion = "", continue: next, remainingItemCount: count } = read.listMetadata(messages.at(-1) as Message);
  // Protobuf omits the empty token that a list of custom resources has in JSON.
  const metadata = { resourceVersion, continue: next ?? (definition && ""), remainingItemCount: count && Number(count) };
  const items = messages.flatMap((chunk) => (chunk.items ?? []).map((item) => read.item(item, chunk)));
  return { warnings, document: { kind: `${gvk.kind}List`, apiVersion: formatAPIVersion(gvk.group, gvk.version), metadata, items } };
}

export function failureOf(error: ServiceError, warnings: readonly string[]): Result {
  const [status] = error.metadata.get("lenj-status-bin");
  return { document: status === undefined ? error.message : (JSON.parse(String(status)) as Status), warnings, error };
}

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));

const kindOf = ({ declaration, subresource }: Request): GroupVersionKind =>
  (declaration.subresources.find(({ name }) => name === subresource) ?? declaration).gvk;

const normalized = ({ test }: Twin, body: object, kind: GroupVersionKind): KubernetesObject =>
  test.handlerContext.codec.decode(json(body), "json", kind).object;
