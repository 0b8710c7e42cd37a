// Sends each request to four equal servers, over REST and over gRPC in three forms, and requires the same result of all.
import { status as codes } from "@grpc/grpc-js";
import { type KubernetesObject, parseAPIVersion, type Status } from "@lenj/apimachinery";
import { decodeProtobuf } from "@lenj/apimachinery/schema";
import { callREST, callResourceService, callTyped, type Request, type Result, typedMethodOf } from "./fronts.js";
import { readErrorDetails } from "./stock-client.js";
import { type Certificates, startTwin, type Twin } from "./twins.js";

const codeOfReason = {
  AlreadyExists: codes.ALREADY_EXISTS,
  BadRequest: codes.INVALID_ARGUMENT,
  Conflict: codes.ABORTED,
  Expired: codes.OUT_OF_RANGE,
  Forbidden: codes.PERMISSION_DENIED,
  Invalid: codes.INVALID_ARGUMENT,
  MethodNotAllowed: codes.UNIMPLEMENTED,
  NotFound: codes.NOT_FOUND,
  TooManyRequests: codes.RESOURCE_EXHAUSTED,
  Unauthorized: codes.UNAUTHENTICATED,
  /** A Status without a reason. */
  Unknown: codes.INTERNAL,
} as const;
export type Reason = keyof typeof codeOfReason;

export const strangers = [
  ["Forbidden", { "impersonate-user": "nobody" }],
  ["Unauthorized", { authorization: "Bearer wrong" }],
] as const;

export class Comparison {
  /** After a mismatch, the servers may differ for good. */
  hasDiverged = false;

  private constructor(readonly twins: Readonly<Record<"rest" | "json" | "protobuf" | "typed", Twin>>) {}

  static async start(certificates: Certificates, succeeded: Set<string>): Promise<Comparison> {
    const start = (): Promise<Twin> => startTwin(certificates, succeeded);
    return new Comparison({ rest: await start(), json: await start(), protobuf: await start(), typed: await start() });
  }

  /** Returns REST's document. `reason`: why the request must fail; without one, it must succeed. */
  async send<Document = KubernetesObject>(request: Request, reason?: Reason): Promise<Document> {
    const { rest, json, protobuf, typed } = this.twins;
    const method = typedMethodOf(request);
    const hadDiverged = this.hasDiverged;
    this.hasDiverged = true;
    const [expected, ...results] = await Promise.all([
      callREST(rest, request),
      callResourceService(json, request, "JSON"),
      callResourceService(protobuf, request, "PROTOBUF"),
      method === undefined ? callResourceService(typed, request, "JSON") : callTyped(typed, request, method),
    ]);
    await Promise.all(Object.values(this.twins).map((twin) => twin.settled()));
    const { declaration: _, ...shown } = request;
    for (const [at, form] of ["JSON", "protobuf", method ?? "JSON"].entries()) {
      const convert = form === "JSON" ? (object: object): object => object : (object: object): object => throughProtobuf(rest, object);
      const document = reason === undefined ? overGRPC(request, expected.document as object, form === method, convert) : expected.document;
      expectSame(`${form} ${JSON.stringify(shown)}`, results[at] as Result, { ...expected, document }, reason);
    }
    for (const { test } of [json, protobuf, typed]) expect(test.storage.revision).toBe(rest.test.storage.revision);
    this.hasDiverged = hadDiverged;
    return expected.document as Document;
  }

  /** Requires that only an authorized user can send the request. */
  async sendGuarded<Document = KubernetesObject>(request: Request): Promise<Document> {
    for (const [reason, headers] of strangers) await this.send({ ...request, headers }, reason);
    return await this.send(request);
  }

  /** For a request that REST cannot express. */
  async expectRefusal(request: Request, code: codes): Promise<void> {
    const { json, typed } = this.twins;
    const method = typedMethodOf(request);
    const { declaration: _, ...shown } = request;
    this.hasDiverged = true;
    // Every server gets one request, so that their seeds stay equal.
    for (const twin of Object.values(this.twins)) {
      const { error } = await (twin === typed && method !== undefined
        ? callTyped(typed, request, method)
        : callResourceService(twin, request, "JSON"));
      expect([shown, error?.code, twin.test.storage.revision]).toEqual([shown, code, json.test.storage.revision]);
    }
    this.hasDiverged = false;
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.twins).map((twin) => twin.close()));
  }
}

/** All intended differences from REST. docs/reference/grpc-conventions.md lists them. */
function overGRPC(
  { method, declaration, body }: Request,
  document: object,
  isTyped: boolean,
  convert: (object: object) => object,
): unknown {
  if (isTyped && method.startsWith("Delete")) return {};
  if (method === "DeleteCollection") return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success" };
  if (method === "Delete") return document;
  if (isTyped && declaration.plural === "bindings") return convert(body as object);
  if (method === "Watch") return (document as { object: object }[]).map((event) => ({ ...event, object: convert(event.object) }));
  if (method !== "List") return convert(document);
  const list = document as { apiVersion: string; items: object[] };
  return { ...list, items: list.items.map((item) => convert({ kind: declaration.gvk.kind, apiVersion: list.apiVersion, ...item })) };
}

/** Protobuf cannot tell an empty list from none, nor an absent struct from an empty one. The Status of an ERROR event is always JSON. */
function throughProtobuf({ test }: Twin, object: KubernetesObject): object {
  const { codec } = test.handlerContext;
  const gvk = { ...parseAPIVersion(object.apiVersion ?? ""), kind: object.kind ?? "" };
  return gvk.kind !== "Status" && codec.hasProtobuf(gvk)
    ? (decodeProtobuf(test.schemas, Buffer.from(codec.encodeProtobuf(object, gvk))) as object)
    : object;
}

export function expectSame(call: string, { error, ...result }: Result, expected: Result, reason: Reason | undefined): void {
  const status = (expected.document ?? {}) as Status;
  if (reason !== (status.status === "Failure" ? (status.reason ?? "Unknown") : undefined))
    throw new Error(`Expected ${reason ?? "success"}, but REST responded to ${call} with ${JSON.stringify(status)}`);
  expect({ [call]: { ...result, code: error?.code } }).toEqual({ [call]: { ...expected, code: reason && codeOfReason[reason] } });
  if (error === undefined) return;
  const { message, details: { causes = [], retryAfterSeconds, ...subject } = {} } = status;
  const fieldViolations = causes.map((cause) => ({ field: cause.field, description: cause.message, reason: cause.reason }));
  expect([error.details, readErrorDetails(error)]).toEqual([
    message,
    {
      code: error.code,
      message,
      ErrorInfo: { reason: status.reason, domain: "lenj.dev", ...(Object.keys(subject).length > 0 && { metadata: subject }) },
      ...(causes.length > 0 && { BadRequest: { fieldViolations } }),
      ...(retryAfterSeconds !== undefined && { RetryInfo: { retryDelay: { seconds: String(retryAfterSeconds) } } }),
    },
  ]);
}
