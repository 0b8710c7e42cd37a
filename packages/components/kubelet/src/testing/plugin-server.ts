// Serves the methods of a test's plugin on sockets, and writes down every call in the file `calls` of its directory.
import { appendFileSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServiceDefinition,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";

/** Handlers by method. An exception becomes the call's error. */
export type PluginMethods = Readonly<Record<string, (request: never) => object>>;

export class PluginServer {
  constructor(
    readonly directory: string,
    readonly methods: PluginMethods,
  ) {}

  async listen(socket: string, services: readonly (readonly [service: ServiceDefinition, methods: readonly string[]])[]): Promise<void> {
    const server = new Server();
    for (const [service, names] of services) server.addService(service, this.#implement(names));
    mkdirSync(dirname(socket), { recursive: true });
    rmSync(socket, { force: true });
    await new Promise<void>((resolve, reject) =>
      server.bindAsync(`unix://${socket}`, ServerCredentials.createInsecure(), (error) => (error === null ? resolve() : reject(error))),
    );
  }

  #implement(names: readonly string[]): UntypedServiceImplementation {
    const answer =
      (name: string) =>
      ({ request }: ServerUnaryCall<never, object>, send: sendUnaryData<object>): void => {
        const written = JSON.stringify({ name, request }, (_, value: unknown) => (typeof value === "bigint" ? Number(value) : value));
        appendFileSync(join(this.directory, "calls"), `${written}\n`);
        try {
          send(null, this.methods[name]?.(request) ?? {});
        } catch (error) {
          send({ code: 13, details: (error as Error).message });
        }
      };
    return Object.fromEntries(names.map((name) => [name, answer(name)])) as unknown as UntypedServiceImplementation;
  }
}
