import { RunningClock, SystemClock } from "@lenj/base";
import { assembleEtcdClient } from "../assembly.js";
import type { EtcdClient, EtcdClientOptions } from "../etcd-client.js";
import { grpcDialer } from "./grpc-dialer.js";

/** Connects lazily: the first call dials. */
export function createEtcdClient(options: EtcdClientOptions): EtcdClient {
  const clock = new RunningClock(new SystemClock());
  return assembleEtcdClient(options, clock, grpcDialer(options, clock));
}
