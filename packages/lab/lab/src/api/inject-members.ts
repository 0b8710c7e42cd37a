import { expandNodeSets, type Fault, hasNodeSet, type LabHosts } from "@lenj/faults";
import { refusing } from "./errors.js";
import type { Injected, InjectOptions, LabClient } from "./lab-client.js";

/** Injects a fault, or concurrently one for each member of its node sets. Nothing is injected unless the lab accepts every member. */
export async function injectMembers(
  lab: Pick<LabClient, "status" | "inject">,
  fault: Fault,
  options: InjectOptions,
  through: Pick<LabClient, "inject"> = lab,
): Promise<Injected[]> {
  const members = hasNodeSet(fault) ? membersOf(fault, await lab.status()) : [fault];
  if (members.length > 1) await Promise.all(members.map((member) => lab.inject(member, { ...options, dryRun: true })));
  return await Promise.all(members.map((member) => through.inject(member, options)));
}

const membersOf = (fault: Fault, hosts: LabHosts): Fault[] => refusing("NOT_FOUND", () => expandNodeSets(fault, hosts));

/** The response for a set of nodes. */
export function joinMembers({ target }: Fault, members: readonly Injected[]): Injected {
  const id = members.flatMap((member) => member.id ?? []).join();
  return { subject: `${target}:`, text: members.map(({ subject, text }) => `${subject} ${text}`).join("; "), ...(id && { id }) };
}

export const splitIDs = (ids: readonly string[] | undefined): string[] | undefined => ids?.flatMap((id) => id.split(","));
