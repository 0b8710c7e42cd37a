// What a simulated member has open: the store's own code over a simulated disk and links, opened and closed as a whole.
//
// Not:   the process that it runs in (StoreMember).
// S1. Data is opened by the store's own code, also after a whole state arrived; nothing is carried over in memory.
// S2. Observers hear of what leaves the replica at the moment it leaves; they report violations and never throw into the store.
import { SeededRandom } from "@lenj/base";
import type { ConfChange, Ready } from "@lenj/raft";
import { LeaseKeeper, MembershipChanges, type OpenedData, openData, type PeerCounts, Replica } from "@lenj/store/testing";
import type { SimulatedProcess, SkewedClock } from "../skewed-clock.js";
import type { MemberServices, ObservedMember } from "./member-ports.js";
import type { SimulatedDisk } from "./simulated-disk.js";
import { SimulatedTransport } from "./simulated-transport.js";

/** Raft's timing: upstream's defaults. */
export const heartbeatMs = 100;
export const electionTicks = 10;
export const clusterID = 0xc105n;
export const maxRequestBytes = 1_572_864;

/** The member that opens the store. */
interface Owner extends ObservedMember {
  readonly services: MemberServices;
  readonly disk: SimulatedDisk;
  readonly firstMembers: readonly ConfChange[];
  readonly counts: PeerCounts;
}

export interface OpenedStore extends OpenedData {
  readonly replica: Replica;
  readonly transport: SimulatedTransport;
  readonly leases: LeaseKeeper;
  readonly membership: MembershipChanges;
}

/** Throws DataDamaged. */
export async function openStore(member: Owner, process: SimulatedProcess, clock: SkewedClock): Promise<OpenedStore> {
  const { options, observer, network, hooks, peer, logger, known } = member.services;
  const random = new SeededRandom(network.loop.random.uint32());
  const data = await openData(hooks.folder(member.disk.folder(process), member.disk), clock, member.firstMembers);
  const transport = new SimulatedTransport({
    id: member.id,
    process,
    network,
    peer,
    backend: data.backend,
    clusterID,
    random,
    clock,
    logger,
    counts: member.counts,
    logBegin: () => data.memoryLog.firstIndex() - 1,
    onSent: (message) => observer?.onMessageSent(member, message),
  });
  if (options.batchIntervalMs !== undefined) data.backend.batchIntervalMs = options.batchIntervalMs;
  const replica = new Replica(
    {
      memberID: member.id,
      clusterID,
      heartbeatMs,
      electionTicks,
      maxRequestBytes,
      snapshotCount: options.snapshotCount,
      // Whatever happens to others while a deletion is written down happens here.
      deferredKeysMin: 1,
      catchUpEntries: options.catchUpEntries,
      initialPeers: known(),
      ...member.services.replica,
    },
    { clock, nextTurn: (run) => void process.after(0, run), random, logger, transport, ...data },
  );
  const leases = new LeaseKeeper(replica, transport, clock, logger, options.leaseCheckpointEverySeconds);
  // Not strict: that counts members that told their name, which real processes do. The operator has rules of its own.
  const membership = new MembershipChanges({
    replica,
    forwarder: transport,
    clock,
    logger,
    isStrict: false,
    learnersMax: 1,
  });
  return { ...data, replica, transport, leases, membership };
}

export async function closeStore({ replica, transport, leases, log, backend }: OpenedStore): Promise<void> {
  leases.close();
  await replica.close();
  await transport.close();
  await log.close();
  await backend.close();
}

/** To be done before it starts. */
export function observeReplica(replica: Replica, member: Owner): void {
  const { observer } = member.services;
  if (observer === undefined) return;
  const { node } = replica;
  const ready = node.ready.bind(node);
  node.ready = (): Ready => {
    const next = ready();
    observer.onReady(member, next);
    return next;
  };
  const propose = replica.propose.bind(replica);
  replica.propose = (command) => observer.whileProposing(member, command, () => propose(command));
  const proposeData = node.propose.bind(node);
  node.propose = (data) => {
    observer.onProposed(data);
    return proposeData(data);
  };
}
