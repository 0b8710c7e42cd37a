// Lease renewals of a client, on one gRPC stream.
//
// K1. Answers carry the lease's ID; several renewals of one lease in flight are answered in order.
// K2. A broken stream fails all waiting renewals as UNAVAILABLE: renewing again is always safe.

import { abortable, getOrInsert } from "@lenj/base";
import { etcdserverpb } from "@lenj/proto/etcd";
import { etcdErrorFromService } from "./call-once.js";
import type { DuplexCall } from "./channel.js";
import type { ConnectionPool } from "./connection-pool.js";
import type { Endpoint } from "./endpoint.js";
import { EtcdError } from "./errors.js";

type Stream = DuplexCall<etcdserverpb.LeaseKeepAliveRequest>;
interface Waiter {
  readonly resolve: (response: etcdserverpb.LeaseKeepAliveResponse) => void;
  readonly reject: (error: unknown) => void;
}

interface Connected {
  readonly call: Stream;
  readonly endpoint: Endpoint;
  readonly onLost: () => void;
}

export class KeepAliveStream {
  readonly #waiting = new Map<bigint, Waiter[]>();
  #stream: Connected | undefined;

  constructor(private readonly pool: ConnectionPool) {}

  renew(id: bigint, signal: AbortSignal): Promise<etcdserverpb.LeaseKeepAliveResponse> {
    // The slot stays queued after an abort, so that later answers still meet their own waiter.
    return abortable(signal, (resolve, reject) => {
      const { call, endpoint, onLost } = (this.#stream ??= this.#connect());
      endpoint.wait(onLost);
      getOrInsert(this.#waiting, id, () => []).push({ resolve, reject });
      call.write({ ID: id });
    });
  }

  close(): void {
    const stream = this.#stream;
    this.#fail(new EtcdError("CLOSED", "etcd client is closed"));
    stream?.call.cancel();
  }

  #connect(): Connected {
    const endpoint = this.pool.preferred();
    const call: Stream = endpoint.streams.open(etcdserverpb.LeaseService.leaseKeepAlive, {
      onMessage: (response) => this.#onResponse(response),
      onEnd: (error) => {
        if (this.#stream?.call !== call) return;
        if (error !== undefined) this.pool.reportFailure(endpoint);
        this.#fail(error === undefined ? new EtcdError("UNAVAILABLE", "keep-alive stream ended") : etcdErrorFromService(error));
      },
    });
    const onLost = (): void => {
      if (this.#stream?.call === call) this.#fail(new EtcdError("UNAVAILABLE", "the member is not responding"));
      call.cancel();
    };
    return { call, endpoint, onLost };
  }

  #onResponse(response: etcdserverpb.LeaseKeepAliveResponse): void {
    const waiters = this.#waiting.get(response.ID);
    waiters?.shift()?.resolve(response);
    if (waiters?.length === 0) this.#waiting.delete(response.ID);
    this.#stream?.endpoint.onHeard();
    if (this.#waiting.size === 0) this.#stream?.endpoint.stopWaiting(this.#stream.onLost);
  }

  #fail(error: EtcdError): void {
    this.#stream?.endpoint.stopWaiting(this.#stream.onLost);
    this.#stream = undefined;
    const waiting = [...this.#waiting.values()].flat();
    this.#waiting.clear();
    for (const waiter of waiting) waiter.reject(error);
  }
}
