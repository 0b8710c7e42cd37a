// A client as any user can build it: @grpc/grpc-js with the .proto files, and none of Lenj's code.
import { readdirSync } from "node:fs";
import { Client, type ClientDuplexStream, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { fromJSON, loadSync, type MessageTypeDefinition, type ServiceDefinition } from "@grpc/proto-loader";
import { lenjPath } from "@lenj/base/installation";
import type { KeyedCertificate } from "@lenj/component-base/pki";

const root = lenjPath("proto");
const files = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((file) => /^(lenj|grpc)\/.*\.proto$/.test(file));
const definitions = loadSync([...files, "etcd/health.proto"], { includeDirs: [root], enums: String, longs: String });

/** Every service in proto/lenj, with health and reflection, by its full name. */
export const services: ReadonlyMap<string, ServiceDefinition> = new Map(
  Object.entries(definitions).filter((entry): entry is [string, ServiceDefinition] => !("format" in entry[1])),
);

export interface Reply<Message> {
  readonly messages: Message[];
  readonly warnings: string[];
  readonly error: ServiceError | undefined;
}

export interface CallOptions<Message> {
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Cancels the call after the first message that matches. */
  readonly until?: ((message: Message) => boolean) | undefined;
}

export class StockClient {
  readonly #client: Client;

  /** `succeeded` receives the path of each method that responds with a message and without an error. */
  constructor(
    port: number,
    { ca, cert, key }: KeyedCertificate & { readonly ca: string },
    private readonly succeeded: Set<string>,
  ) {
    const tls = credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert));
    const options = { "grpc.enable_http_proxy": 0, "grpc.ssl_target_name_override": "localhost", "grpc.primary_user_agent": "tester/1" };
    this.#client = new Client(`127.0.0.1:${port}`, tls, options);
  }

  /** `name` is `SERVICE/METHOD`. On the wire, every shape of method is a stream in each direction. */
  call<Message>(name: string, requests: readonly object[], { headers = {}, until }: CallOptions<Message> = {}): Promise<Reply<Message>> {
    const [service = "", method = ""] = name.split("/");
    const definition = services.get(service)?.[method];
    if (definition === undefined) throw new Error(`The .proto files have no method ${name}`);
    const { path, requestSerialize, responseDeserialize } = definition;
    const metadata = new Metadata();
    for (const [key, value] of Object.entries(headers)) metadata.set(key, value);
    const call: ClientDuplexStream<object, object> = this.#client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadata,
    );
    for (const request of requests) call.write(request);
    call.end();
    const [messages, warnings]: [Message[], string[]] = [[], []];
    const readWarnings = (from: Metadata): unknown => warnings.push(...from.get("lenj-warning-bin").map(String));
    return new Promise((resolve) => {
      let isFinished = false;
      const finish = (error?: ServiceError): void => {
        if (isFinished) return;
        isFinished = true;
        if (error === undefined && messages.length > 0) this.succeeded.add(path);
        resolve({ messages: [...messages], warnings: [...new Set(warnings)], error });
      };
      // grpc-js emits "error" before it ends the stream of a call that has failed.
      call.on("metadata", readWarnings).on("end", () => finish());
      call.on("error", (error: ServiceError) => {
        readWarnings(error.metadata);
        finish(error);
      });
      call.on("data", (message: Message) => {
        messages.push(message);
        if (until?.(message) !== true) return;
        finish();
        call.cancel();
      });
    });
  }

  close(): void {
    this.#client.close();
  }
}

/** google.rpc.Status, which other languages' libraries have built in. */
const richStatus = fromJSON({
  nested: {
    Status: {
      fields: { code: { id: 1, type: "int32" }, message: { id: 2, type: "string" }, details: { id: 3, type: "Any", rule: "repeated" } },
    },
    Any: { fields: { url: { id: 1, type: "string" }, value: { id: 2, type: "bytes" } } },
  },
})["Status"];

/** The code, the message and each detail, by the name of its type. */
export function readErrorDetails({ metadata }: ServiceError): object {
  const decode = <T>(type: unknown, bytes: unknown): T => (type as MessageTypeDefinition<T, T>).deserialize(bytes as Buffer);
  const [bytes = Buffer.alloc(0)] = metadata.get("grpc-status-details-bin");
  const { details = [], ...rest } = decode<{ details?: { url: string; value: Buffer }[] }>(richStatus, bytes);
  const entries = details.map(({ url, value }) => [url.split(".").at(-1), decode(definitions[url.split("/")[1] ?? ""], value)]);
  return { ...rest, ...Object.fromEntries(entries) };
}
