import type { Clock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { RawTransport } from "@lenj/client/raw/transport";
import type { EtcdClient } from "@lenj/etcd-client";
import type { SubmittedRuns } from "@lenj/experiments/submitted/runs";
import type { LabClient } from "@lenj/lab";

export interface StoreMember {
  readonly name: string;
  readonly client: Pick<EtcdClient, "watch" | "close">;
}

/** An administrator's connections to a real or virtual lab. */
export interface ClusterAccess {
  readonly client: ApiClient;
  readonly transport: RawTransport;
  readonly lab: LabClient;
  /** The cluster's time. */
  readonly clock: Clock;
  /** Connects to each member of the store. The caller closes the clients. */
  readonly openStores?: () => readonly StoreMember[];
  /** The same object for reads and commands. */
  readonly experiments?: SubmittedRuns;
}

/** Reads set no timer on the cluster's clock: it may be paused, and a timer would be an event of the simulation. */
export interface ReadAccess extends Omit<ClusterAccess, "clock"> {
  readonly clock: Pick<Clock, "wallMs" | "monotonicMs">;
  /** The viewer's time, for polling, batching and retries. */
  readonly realClock: Clock;
  /** Its watches are silent while the lab's API server does not respond. A simulation's observer does not depend on that server. */
  readonly isBehindAPIServer?: boolean;
}
