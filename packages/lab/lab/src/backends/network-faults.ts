// What the namespaces and Compose backends share about network faults. Pure.
import { KeyedLock } from "@lenj/base";
import type { Fault, LinkQuality } from "@lenj/faults";
import type { Change } from "../api/lab-client.js";
import { type FaultHandler, type FaultHandlers, PartialChangeError } from "./backend.js";

type LinkFault = "delay" | "loss" | "bandwidth";

/** The packets that are a fault's hits. */
export const countedPackets = { delay: "carried", loss: "lost", bandwidth: "limited" } as const;
export type CountedPackets = (typeof countedPackets)[LinkFault];

export interface Links {
  readonly targets: FaultHandler<LinkFault>["targets"];
  readonly check?: (fault: Fault<LinkFault>) => void | Promise<void>;
  readonly countHits?: FaultHandler<LinkFault>["countHits"];
  readonly get: (host: string) => LinkQuality | undefined | Promise<LinkQuality | undefined>;
  /** Undefined restores the link. */
  readonly set: (host: string, quality: LinkQuality | undefined) => Promise<void>;
}

/** Delay, loss and bandwidth, for a backend that sets all three of a host at once. */
export function linkHandlers({ targets, check, countHits, get, set }: Links): FaultHandlers {
  const lock = new KeyedLock();
  const update = (host: string, field: keyof LinkQuality, value: number | undefined): Promise<void> =>
    lock.run(host, async () => {
      const before = await get(host);
      const fields = Object.entries({ ...before, [field]: value }).filter(([, one]) => one !== undefined);
      await set(host, fields.length === 0 ? undefined : Object.fromEntries(fields)).catch(async (error: unknown) => {
        // The host's other faults must last. If that fails too, they are recorded as interrupted.
        await set(host, before).catch(() => {});
        throw error;
      });
    });
  const handler = (field: keyof LinkQuality): FaultHandler<LinkFault> => ({
    targets,
    countHits,
    check: (fault) => check?.(fault),
    inject: (fault: Fault<LinkFault> & LinkQuality) =>
      update(fault.target, field, fault[field]).catch((error: unknown) => {
        throw new PartialChangeError(error);
      }),
    clear: ({ target }) => update(target, field, undefined),
    // A link has no quality while another of its faults changes it.
    isActive: ({ target }) => lock.run(target, async () => (await get(target))?.[field] !== undefined),
  });
  return { delay: handler("delayMs"), loss: handler("lossPercent"), bandwidth: handler("rateBits") };
}

export const describeHeal = (host: string | undefined, other = "all others"): Change =>
  host === undefined ? { subject: "lab", text: "all cuts healed" } : { subject: host, text: `connected to ${other} again` };
