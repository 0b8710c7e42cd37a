// The api-server on its sockets: an assembly (assembly.ts) behind HTTPS and gRPC.
//
// Owns:  the listeners and the assembly; close() ends both.
// Not:   flags and files (see main.ts).

import { createAPIServer } from "./assembly.js";
import { GrpcServer } from "./drivers/grpc/server.js";
import { listenHTTPS } from "./drivers/http/https-front.js";
import type { ServerTLS } from "./drivers/http/server.js";
import { hasTypedService } from "./emulation/index.js";
import { createServices } from "./grpc/services.js";
import type { HandlerContext } from "./handlers/handler-context.js";
import type { Pipeline } from "./request/pipeline.js";
import type { APIServerSettings, ServerContext } from "./settings.js";

export interface ServerSettings extends APIServerSettings {
  readonly address: string;
  readonly port: number;
  readonly tls: ServerTLS;
  /** The value of the header Strict-Transport-Security. */
  readonly hsts?: string;
  /** Undefined: no gRPC front. */
  readonly grpcPort: number | undefined;
}

export interface RunningServer {
  readonly port: number;
  readonly grpcPort: number | undefined;
  readonly handlerContext: HandlerContext;
  readonly pipeline: Pipeline;
  /** Resolves when the server cannot go on. */
  readonly failed: Promise<Error>;
  replaceCertificate(tls: ServerTLS): void;
  /** Fails readiness, ends watches, lets requests in work finish, closes everything. */
  close(): Promise<void>;
}

export async function startServer(settings: ServerSettings, context: ServerContext): Promise<RunningServer> {
  const { logger } = context;
  const assembled = await createAPIServer(settings, context);
  const { handlerContext, pipeline, rest } = assembled;
  const http = await listenHTTPS(rest, settings);
  const grpc: GrpcServer | undefined =
    settings.grpcPort === undefined
      ? undefined
      : await GrpcServer.listen({
          address: settings.address,
          port: settings.grpcPort,
          tls: settings.tls,
          services: createServices(handlerContext, pipeline, settings.declarations.filter(hasTypedService)),
        });
  logger.info("Serving", { address: settings.address, port: http.port, grpcPort: grpc?.port });
  assembled.start(http.port, grpc?.port);
  return {
    port: http.port,
    handlerContext,
    pipeline,
    failed: assembled.failed,
    grpcPort: grpc?.port,
    replaceCertificate: (tls) => {
      http.replaceCertificate(tls);
      grpc?.replaceCertificate(tls);
    },
    close: async () => {
      await assembled.retire();
      grpc?.stopAccepting();
      await assembled.close({
        stopAccepting: () => http.stopAccepting(),
        close: async () => {
          await grpc?.close();
          await http.close();
        },
      });
    },
  };
}
