// NetworkChaos. Pure.
import { checkAction, commonFields, type Experiment, experimentOf, type FaultTemplate } from "./experiment.js";
import {
  duration,
  durationOrZero,
  type Field,
  integer,
  listOf,
  matching,
  object,
  oneOf,
  parsed,
  percentText,
  refine,
  text,
} from "./fields.js";
import { selectionFields, selectionOf } from "./selection.js";

/** In tc(8), "bps" is bytes per second. */
const bitsPerSecond = parsed("a rate such as 10mbit or 1mbps", (given) => {
  const [, count, prefix = " ", unit] = /^(\d+) *([kmgt])?(bit|bps)$/.exec(given.trim().toLowerCase()) ?? [];
  return Number(count) * 1_000 ** " kmgt".indexOf(prefix) * (unit === "bps" ? 8 : 1) || undefined;
});

const correlated = { correlation: percentText };
const reordering = object({ reorder: percentText, gap: integer(0) }, correlated);

/** Chaos Mesh's CRD allows one number and one unit here. */
const withOneUnit = (field: Field<number>): Field<number> => ({
  schema: field.schema,
  read: (value, path, problems) => {
    const count = problems.length;
    matching("one number with a unit, such as 90s", /^\d+(\.\d+)?(ns|us|ms|s|m|h)$/).read(value, path, problems);
    return problems.length > count ? 0 : field.read(value, path, problems);
  },
});

const delay = refine(
  object({ latency: withOneUnit(duration) }, { ...correlated, jitter: withOneUnit(durationOrZero), reorder: reordering }),
  ({ latency, jitter, correlation = 0, reorder }, refuse): FaultTemplate => {
    const shared = reorder === undefined ? correlation : (reorder.correlation ?? 0);
    if (jitter && shared !== correlation) refuse("is not supported unless it equals the delay's correlation", "reorder", "correlation");
    if ((reorder?.gap ?? 0) > 1) refuse("is not supported above 1: every packet may be reordered", "reorder", "gap");
    const [jitterMs, correlationPercent] = [jitter || undefined, shared || undefined];
    return { type: "delay", delayMs: latency, jitterMs, reorderPercent: reorder?.reorder, correlationPercent };
  },
);

const damage = (name: "loss" | "duplicate" | "corrupt"): typeof delay =>
  refine(object({ [name]: percentText }, correlated), (spec) => ({
    type: "loss",
    lossPercent: 0,
    [`${name}Percent`]: spec[name],
    correlationPercent: spec.correlation || undefined,
  }));

const bandwidth = refine(
  object({ rate: bitsPerSecond, limit: integer(1), buffer: integer(1) }, { peakrate: integer(0), minburst: integer(0) }),
  ({ rate, limit, buffer, peakrate, minburst = 0 }, refuse): FaultTemplate => {
    // A second token bucket that is at least as large and as fast as the first never limits anything.
    if (peakrate && (minburst < buffer || peakrate < rate)) refuse("is not supported: lower buffer to limit bursts", "peakrate");
    return { type: "bandwidth", rateBits: rate, queueBytes: limit, burstBytes: buffer };
  },
);

const emulations = {
  delay,
  loss: damage("loss"),
  duplicate: damage("duplicate"),
  corrupt: damage("corrupt"),
  rate: refine(object({ rate: bitsPerSecond }, {}), ({ rate }): FaultTemplate => ({ type: "bandwidth", rateBits: rate })),
};
const emulationNames = Object.keys(emulations) as (keyof typeof emulations)[];

const device = matching("eth0, a pod's only interface", /^eth0(@|$)/);
const address = matching(
  "an IP address or CIDR (host names are not supported)",
  /^([\d.]+(\/\d+)?(:\d+)?|[\da-f]*:[\da-f]*:[\da-f:]*(\/\d+)?)$/i,
);

export const networkChaos = refine(
  object(
    { ...selectionFields, action: oneOf("netem", "delay", "loss", "duplicate", "corrupt", "partition", "bandwidth") },
    {
      ...commonFields,
      ...emulations,
      bandwidth,
      direction: oneOf("to", "from", "both"),
      target: refine(object(selectionFields, { value: text }), selectionOf),
      externalTargets: listOf(address),
      device,
      targetDevice: device,
    },
  ),
  (spec, refuse): Experiment => {
    const { action } = spec;
    const names = [...emulationNames, "bandwidth" as const];
    if (action === "partition") checkAction(spec, { excludes: names }, refuse);
    else if (action === "bandwidth") checkAction(spec, { needs: [action], excludes: emulationNames }, refuse);
    else checkAction(spec, { needs: action === "netem" ? [] : [action], excludes: ["bandwidth"] }, refuse);
    const faults: FaultTemplate[] = action === "partition" ? [{ type: action }] : names.flatMap((name) => spec[name] ?? []);
    if (action === "netem" && faults.length === 0) refuse(`needs one of ${emulationNames.join(", ")} for the action netem`);
    // Source: api/v1alpha1/networkchaos_webhook.go.
    if (action !== "partition" && (spec.direction ?? "to") !== "to" && (spec.target === undefined || spec.externalTargets !== undefined))
      refuse(`${spec.direction} needs a target and no externalTargets for the action ${action}`, "direction");
    const direction = ({ to: "out", from: "in", both: "both" } as const)[spec.direction ?? "to"];
    // A share of 0 beside another setting is no fault that could miss.
    const effective = faults.filter(
      (fault) => fault.type !== "loss" || fault.lossPercent || fault.duplicatePercent || fault.corruptPercent,
    );
    const directed = (effective.length > 0 ? effective : faults).map((fault) => ({ ...fault, direction }));
    // Upstream's rules are in the pod, so without a target they also affect the kubelet's probes.
    const { target: peers, externalTargets = [] } = spec;
    const addresses = peers === undefined && externalTargets.length === 0 ? ["0.0.0.0/0", "::/0"] : externalTargets;
    return { ...experimentOf(spec, directed, refuse), peers, addresses };
  },
);
