import { Client, credentials, type MethodDefinition } from "@grpc/grpc-js";
import { resultOf } from "@lenj/base";
import { etcdserverpb } from "@lenj/proto/etcd";
import type { ConnectOptions, StoredSet } from "../store.js";

const { KVService: kv, MaintenanceService, PutRequest, RangeRequest, DeleteRangeRequest } = etcdserverpb;

/**
 * Each element is a key. Libraries for etcd retry their calls, which would hide a dead endpoint, so this uses gRPC directly.
 * That repeats only a call which the server has refused unseen, as in a graceful shutdown or at the start of an http-fault.
 */
export function etcdSet({ host, port, name }: ConnectOptions): StoredSet {
  const client = new Client(`${host}:${port}`, credentials.createInsecure(), {
    "grpc.enable_channelz": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.max_receive_message_length": -1,
    "grpc.use_local_subchannel_pool": 1,
  });
  const call = <Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Promise<Response> =>
    resultOf((done) => client.makeUnaryRequest(method.path, method.requestSerialize, method.responseDeserialize, request, done));
  const range = { key: Buffer.from(`/${name}/`), rangeEnd: Buffer.from(`/${name}0`) };
  return {
    connect: async () => void (await call(MaintenanceService.status, {})),
    add: async (value) => void (await call(kv.put, PutRequest.fromPartial({ key: Buffer.from(`/${name}/${value}`) }))),
    read: async () =>
      (await call(kv.range, RangeRequest.fromPartial(range))).kvs.map(({ key }) =>
        Number(Buffer.from(key).subarray(range.key.length).toString()),
      ),
    remove: async () => void (await call(kv.deleteRange, DeleteRangeRequest.fromPartial(range))),
    close: () => client.close(),
  };
}
