import type { RpcHandlers, RpcService } from "@lenj/grpc";

export interface GrpcService {
  /** With its package. */
  readonly name: string;
  readonly definition: RpcService;
  readonly handlers: RpcHandlers;
}
