// Sends questions of pods only to the replicas of cluster DNS that answer.
import { type Clock, delay, type Logger } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import { dnsEndpoints, dnsSlice } from "../core/cluster-objects.js";
import { dnsAddress, dnsHealthPort, ordinals } from "../core/topology.js";
import { readPage } from "./read-page.js";

const lookMs = 1_000;

/** Ends with `signal`; at once, when there is one replica: nobody else could answer. */
export async function keepDNSEndpoints(
  replicas: number,
  { client, clock, logger, signal }: { client: ApiClient; clock: Clock; logger: Logger; signal: AbortSignal },
): Promise<void> {
  for (let told = ""; !signal.aborted; ) {
    const answers = replicas === 1 ? [true] : await Promise.all(ordinals(replicas).map(isReady));
    // If none does, it is as well to ask them all.
    const endpoints = dnsEndpoints(answers.includes(true) ? answers : answers.map(() => true));
    const wanted = JSON.stringify(endpoints);
    if (wanted !== told) {
      try {
        await client.patch(resources.endpointSlices, dnsSlice, { type: "merge", body: { endpoints } }, { signal });
        told = wanted;
        if (replicas === 1) return;
      } catch (error) {
        if (!signal.aborted) logger.debug("The endpoints of cluster DNS stay as they are", { error });
      }
    }
    await delay(clock, lookMs, signal).catch(() => undefined);
  }
}

async function isReady(ordinal: number): Promise<boolean> {
  return (await readPage(`http://${dnsAddress(ordinal)}:${dnsHealthPort}/readyz`)) !== undefined;
}
