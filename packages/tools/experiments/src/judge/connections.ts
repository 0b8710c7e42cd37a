// Judges the new connections of the built-in client. Its writes avoid a dead endpoint, so only these can show one. Pure.
import { attempt } from "@lenj/base";
import type { Bounds } from "../experiment.js";
import type { ClientRecord, RequestRecord } from "../record.js";
import { type ConnectionLine, sampledConnections } from "../stores/store.js";
import { type Findings, seconds } from "./findings.js";
import { isFailure, longestLingering, wasSound } from "./outages.js";
import { type Disturbances, doubtRecovery } from "./series.js";
import { withoutStalls } from "./stalls.js";

/** In the order of their start. Empty for a client of the user's. */
export const connectionsOf = ({ lines, timesMs }: Pick<ClientRecord, "lines" | "timesMs">): RequestRecord[] =>
  lines
    .flatMap((line, at) => {
      const sample = line.startsWith('{"lenjConnectMs"') && attempt(() => JSON.parse(line) as ConnectionLine);
      if (!sample) return [];
      const { lenjConnectMs: tookMs, ...failure } = sample;
      return { atMs: (timesMs[at] ?? 0) - tookMs, tookMs, ...failure };
    })
    .sort((one, other) => one.atMs - other.atMs);

export function judgeConnections(client: ClientRecord, bounds: Bounds, found: Findings, { spans, firstMs, stalls }: Disturbances): void {
  const calls = withoutStalls(connectionsOf(client), stalls, false);
  const subject = `client ${client.name}`;
  if (!calls.some(isFailure) || found.isViolated(subject, "longest outage")) return;
  const { recoveryMsMax } = bounds;
  const { atMs, tookMs, error } = longestLingering(calls, spans, firstMs);
  const text = `some new connections of ${subject} kept failing for ${seconds(tookMs)} while no fault or step was in effect, first with ${JSON.stringify(error)}`;
  found.measure(
    `${subject} (connect)`,
    "longest outage after a fault",
    seconds(tookMs),
    recoveryMsMax !== undefined &&
      wasSound(calls, firstMs) && {
        expected: `at most ${seconds(recoveryMsMax)}`,
        isMet: tookMs <= recoveryMsMax,
        findings: [{ atMs, text: `${text}; recovery may take ${seconds(recoveryMsMax)}` }],
      },
  );
  doubtRecovery(`new connections of ${subject}`, calls, bounds, found, { spans, firstMs });
  const last = calls.slice(-sampledConnections).findLast(isFailure);
  if (last !== undefined)
    found.inconclusive.push(
      `a new connection of ${subject} still failed at ${seconds(last.atMs)}, with ${JSON.stringify(last.error)}. One endpoint may be dead.`,
    );
  else if (bounds.availabilityPercentMin !== undefined)
    found.notChecked.push(
      `the share of failed connections of ${subject} (${calls.filter(isFailure).length} of ${calls.length}; \`availability\` counts only its operations)`,
    );
}
