// The same request through each front, with answers that can be compared: for tests of what all fronts promise.
import type { KubernetesObject } from "@lenj/apimachinery";
import type { RpcCall, RpcFields } from "@lenj/grpc";
import { ContentType } from "@lenj/proto/lenj";
import type { GrpcPeer } from "../drivers/grpc/credentials.js";
import { createResourceService } from "../grpc/resource-service.js";
import type { CallFailure } from "../grpc/service-errors.js";
import type { TestAssembly } from "./test-assembly.js";
import type { TestFront, TestRequest } from "./test-front.js";

/** One object, or the resource where no name is given. */
export interface FrontRequest {
  readonly verb: "get" | "create" | "update" | "delete";
  /** `v1/configmaps`, `apps/v1/deployments`. */
  readonly of: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly object?: KubernetesObject;
  readonly headers?: NonNullable<TestRequest["headers"]>;
}

export interface FrontAnswer {
  readonly code: number;
  readonly object: KubernetesObject & { readonly message?: string; readonly reason?: string; readonly details?: Record<string, unknown> };
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
}

export type FrontClient = (request: FrontRequest) => Promise<FrontAnswer>;

const methods = { get: "GET", create: "POST", update: "PUT", delete: "DELETE" } as const;
const status = { group: "", version: "v1", kind: "Status" };
const protobuf = "application/vnd.kubernetes.protobuf";

export function restClient(test: TestAssembly, front: TestFront, encoding: "json" | "protobuf"): FrontClient {
  const { codec } = test.handlerContext;
  return async ({ verb, of, namespace = "default", name, object, headers = {} }) => {
    const path = `/${of.split("/").length === 2 ? "api" : "apis"}/${of.replace(/[^/]+$/, `namespaces/${namespace}/$&`)}${name === undefined ? "" : `/${name}`}`;
    const isBinary = encoding === "protobuf";
    const [resource = "", version = "", group = ""] = of.split("/").reverse();
    const kind = test.handlerContext.resources().find(group, version, resource)?.declaration.gvk ?? status;
    const answer = await front.request(methods[verb], path, {
      headers: { ...(isBinary && { accept: protobuf, "content-type": protobuf }), ...headers },
      ...(object !== undefined && { body: isBinary ? codec.encodeProtobuf(object, kind) : object }),
    });
    const isCoded = answer.headers["content-type"] === protobuf;
    const isText = answer.headers["content-type"]?.startsWith("text/plain") === true;
    return {
      code: answer.code,
      object: isText
        ? { message: answer.bytes.toString("utf8").trimEnd() }
        : isCoded
          ? codec.decode(answer.bytes, "protobuf", answer.code >= 400 || verb === "delete" ? status : kind).object
          : answer.document,
      headers: answer.headers,
      warnings: [...(answer.headers["warning"] ?? "").matchAll(/299 - "((?:[^"\\]|\\.)*)"/g)].map(([, text = ""]) =>
        text.replace(/\\(.)/g, "$1"),
      ),
    };
  };
}

type Handler = (request: unknown, call: RpcCall) => Promise<{ readonly data: Buffer; readonly warnings: string[] }>;

const textsOf = (fields: RpcFields, wanted: string): string[] =>
  fields.filter(([name]) => name === wanted).map(([, value]) => value.toString());
const headersOf = (fields: RpcFields): Record<string, string> =>
  Object.fromEntries(fields.map(([name, value]) => [name, value.toString()]));

export function grpcClient(test: TestAssembly, front: TestFront): FrontClient {
  const service = createResourceService(test.handlerContext, front.pipeline) as unknown as Readonly<Record<string, Handler>>;
  return async ({ verb, of, namespace = "default", name = "", object, headers = {} }) => {
    const parts = of.split("/");
    const [group, version, resource] = parts.length === 3 ? parts : ["", ...parts];
    const fields: string[] = [];
    for (const [key, values] of Object.entries(headers)) {
      const extra = /^impersonate-extra-(.*%.*)$/.exec(key)?.[1];
      for (const value of [values].flat())
        if (extra === undefined) fields.push(key, value);
        else fields.push("impersonate-extra-bin", Buffer.from(`${decodeURIComponent(extra)}=${value}`).toString("base64"));
    }
    let sent: RpcFields = [];
    const peer: GrpcPeer = { address: "127.0.0.1:4000", commonName: undefined, certificate: undefined };
    const call: RpcCall = {
      path: "",
      peer,
      metadata: { fields, get: (wanted) => (fields.includes(wanted) ? fields[fields.indexOf(wanted) + 1] : undefined) },
      signal: new AbortController().signal,
      sendHeaders: (begun) => (sent = begun),
    };
    const request = {
      ref: { group, version, resource, namespace, name, subresource: "" },
      resourceVersion: "",
      accept: ContentType.CONTENT_TYPE_JSON,
      options: verb === "delete" ? Buffer.alloc(0) : undefined,
      ...(object !== undefined && {
        object: { contentType: ContentType.CONTENT_TYPE_JSON, data: Buffer.from(JSON.stringify(object)), warnings: [] },
      }),
    };
    try {
      const { data, warnings } = await (service[verb] as Handler)(request, call);
      const answered = JSON.parse(data.toString("utf8") || "{}") as FrontAnswer["object"];
      return { code: verb === "create" ? 201 : 200, object: answered, headers: headersOf(sent), warnings };
    } catch (error) {
      const { fields: told } = error as CallFailure;
      const status = JSON.parse(textsOf(told, "lenj-status-bin")[0] ?? "") as FrontAnswer["object"] & { code: number };
      return { code: status.code, object: status, headers: headersOf(told), warnings: textsOf(told, "lenj-warning-bin") };
    }
  };
}
