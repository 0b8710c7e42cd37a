// Records how the cluster reacts to faults, as a real lab does: new leaders, nodes that are not Ready, rollouts and evictions.

import { delay } from "@lenj/base";
import { changeOf, changesBetween, type LabService, leaseChange, toldReasons } from "@lenj/lab";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import { decodeObject, keyRoot, type Mirror } from "../store/mirror.js";
import type { Supervisor } from "./supervisor.js";

const statusPeriodMs = 500;

export function recordWrites(supervisor: Supervisor, mirror: Mirror): void {
  mirror.listeners.add((change) => {
    if (change.key.startsWith(`${keyRoot}events/`)) {
      const event = decodeObject<corev1.Event>(change);
      if (event === undefined || !toldReasons.some((reason) => reason === event.reason)) return;
      supervisor.events.add(changeOf(event));
    } else if (change.key.startsWith(`${keyRoot}leases/kube-system/`)) {
      const [before, after] = [change.previous, change].map(decodeObject<coordinationv1.Lease>);
      const holder = after?.spec?.holderIdentity;
      if (holder && holder !== before?.spec?.holderIdentity) supervisor.events.add(leaseChange(after.metadata?.name ?? "", holder));
    }
  });
}

export function watchPullFailures(mirror: Mirror, listener: (image: string) => void): void {
  mirror.listeners.add((change) => {
    if (!change.key.startsWith(`${keyRoot}events/`)) return;
    const [, image] = /^Failed to pull image "(.+?)"/.exec(decodeObject<corev1.Event>(change)?.message ?? "") ?? [];
    if (image !== undefined) listener(image);
  });
}

/** Runs as long as virtual time does. */
export async function recordStatusChanges(supervisor: Supervisor, lab: LabService): Promise<never> {
  for (let before = await lab.status(); ;) {
    await delay(supervisor.own.clock, statusPeriodMs);
    const after = await lab.status();
    for (const event of changesBetween(before, after)) supervisor.events.add(event);
    before = after;
  }
}
