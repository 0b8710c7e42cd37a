// Real nodes, which the supervisor of a lab adds and removes on request.

import { Client, credentials, type MethodDefinition } from "@grpc/grpc-js";
import { abortable } from "@lenj/base";
import { SupervisorServiceService as methods } from "@lenj/proto/supervisor";
import type { NodeProvider } from "../autoscaler.js";

export function createLabNodes(socketPath: string, signal: AbortSignal): Required<NodeProvider> {
  const client = new Client(`unix:${socketPath}`, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  const call = <Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Promise<Response> =>
    abortable(signal, (resolve, reject) => {
      const pending = client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        (error, response) => (error === null ? resolve(response as Response) : reject(error)),
      );
      return () => pending.cancel();
    });
  signal.addEventListener("abort", () => client.close());
  return {
    add: async (name, group) => void (await call(methods.addGroupNode, { name, group: group.name })),
    remove: async (name) => void (await call(methods.removeGroupNode, { name })),
    list: async () => (await call(methods.listGroupNodes, {})).nodes,
  };
}
