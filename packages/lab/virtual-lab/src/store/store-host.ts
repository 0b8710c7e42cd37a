// The host of one store member: its disk, and a simulated member in a supervised process.

import { ordinals, type StoreStatus, storeAddress, storePorts } from "@lenj/lab";
import { etcdserverpb } from "@lenj/proto/etcd";
import type { Replica } from "@lenj/store/testing";
import {
  addVoter,
  type DiskWrite,
  describeError,
  followState,
  type MemberObserver,
  noHooks,
  reportPeerDown,
  SimulatedDisk,
  StoreMember,
} from "@lenj/virtual-world/store";
import type { Supervisor } from "../backend/supervisor.js";
import type { LabLoop } from "../kernel/lab-loop.js";
import type { LabProcess, Program, ProgramPorts } from "../kernel/lab-process.js";
import type { Mirror } from "./mirror.js";
import { memberName, PeerNetwork } from "./peer-network.js";

export const members = ordinals(3).map((n) => ({
  id: BigInt(n),
  name: memberName(n),
  peerUrls: [`https://${storeAddress(n)}:${storePorts.peer}`] as [string],
  clientUrls: [`https://${storeAddress(n)}:${storePorts.client}`] as [string],
  isLearner: false,
}));

/** The log is shorter than on a real lab, because it is in memory. */
const options = { snapshotCount: 500, catchUpEntries: 500, leaseCheckpointEverySeconds: 300, corruptCheckMs: 0 };
/** The timing of a real lab. A deferred deletion would bypass the mirror. */
const replicaConfig = { heartbeatMs: 200, electionTicks: 5, deferredKeysMin: Number.POSITIVE_INFINITY };
/** So the slowest of them is the 99th percentile. */
const fsyncSamplesMax = 100;

interface StoreParts {
  readonly supervisor: Supervisor;
  readonly mirror: Mirror;
  readonly checker: MemberObserver | undefined;
}

export function createStoreHosts(parts: StoreParts): StoreHost[] {
  const hosts: StoreHost[] = [];
  const network = new PeerNetwork(parts.supervisor.network, (message) => {
    const member = hosts.find(({ identity }) => identity.id === message.to)?.member;
    return member !== undefined && !member.isPaused && member.receive(message);
  });
  for (const identity of members) hosts.push(new StoreHost(identity, hosts, network, parts));
  return hosts;
}

export class StoreDisk extends SimulatedDisk {
  delayMs = 0;

  constructor(
    override readonly loop: LabLoop,
    label: string,
  ) {
    super(loop, label, () => loop.between(1, 2) + this.delayMs);
  }

  override write({ store, onDone }: DiskWrite): void {
    super.write({
      store,
      onDone: (error) => {
        this.loop.describe(`${this.label}: a disk write ${error === undefined ? "is synced" : "fails"}`);
        onDone(error);
      },
    });
  }
}

export class StoreHost {
  readonly process: LabProcess;
  disk: StoreDisk;
  /** Of the latest incarnation. */
  member: StoreMember | undefined;
  readonly #fsyncsMs: number[] = [];

  constructor(
    readonly identity: (typeof members)[number],
    readonly all: readonly StoreHost[],
    readonly network: PeerNetwork,
    readonly parts: StoreParts,
  ) {
    const { id, name } = identity;
    this.disk = new StoreDisk(parts.supervisor.loop, name);
    this.process = parts.supervisor.add({ name, kind: "store", boot: (ports) => this.#boot(ports) }, storeAddress(Number(id)));
  }

  /** Undefined if the member would not respond. */
  status(): StoreStatus | undefined {
    const replica = this.member?.replica;
    if (replica === undefined || this.process.isPaused) return undefined;
    const { role, commit, progress } = replica.node.status();
    const { AlarmType } = etcdserverpb;
    return {
      role,
      hasLeader: replica.leaderID !== 0n,
      term: replica.term,
      commit,
      applied: replica.appliedIndex,
      inflight: [...progress.values()].reduce((sum, peer) => sum + peer.inflightMessages, 0),
      dbSizeBytes: replica.state.space.bytesInUse,
      fsyncP99Ms: this.#fsyncsMs.length === 0 ? null : Math.max(...this.#fsyncsMs),
      alarms: replica.state.alarms.list(AlarmType.NONE).map(({ alarm }) => AlarmType[alarm]),
    };
  }

  #boot({ incarnation, logger }: ProgramPorts): Program {
    const { identity, network } = this;
    const peers = (): StoreMember[] => this.all.flatMap((host) => host.member ?? []);
    let fail: (error: Error) => void;
    const failed = new Promise<Error>((resolve) => (fail = resolve));
    const member = new StoreMember(identity.id, identity.peerUrls[0], this.disk, members.map(addVoter), 1, {
      network,
      options,
      logger,
      replica: replicaConfig,
      observer: this.parts.checker,
      hooks: { ...noHooks, onOpened: (replica) => this.#observe(replica) },
      onFailed: (error) => fail(new Error(describeError(error))),
      peer: (id) => this.all[Number(id) - 1]?.member,
      peerAt: (url) => peers().find((peer) => peer.url === url),
      known: () => members.map(({ id, peerUrls }) => ({ id, peerURLs: peerUrls })),
    });
    this.member = member;
    member.start(incarnation);
    incarnation.exitListeners.add(() => {
      member.crash();
      reportPeerDown(network, member.id, peers(), true);
    });
    return {
      failed,
      get journal() {
        return member.replica?.journal;
      },
      // A leader first transfers its leadership.
      close: async () => member.replica?.close(),
    };
  }

  #observe(replica: Replica): void {
    followState(replica, this.parts.mirror);
    replica.onLogWritten = (tookMs) => {
      if (this.#fsyncsMs.push(Math.round(tookMs)) > fsyncSamplesMax) this.#fsyncsMs.shift();
    };
  }
}
