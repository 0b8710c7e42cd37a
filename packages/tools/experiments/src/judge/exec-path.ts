// Commands in a pod run through `kubectl exec`, so a fault on the cluster can delay their output while the service is sound. Pure.
import type { Bounds } from "../experiment.js";
import type { ClientRecord, ExperimentRecord, Series } from "../record.js";
import { isBuffered } from "./buffering.js";
import type { Findings } from "./findings.js";
import { hangMsMin } from "./outages.js";

/** In a compact lab, the control plane's components share the API server's process. */
const relays = /^(apiserver|scheduler|controller-manager)-\d+$|\/(kubelet|runtime)$/;
/** Lines that were on their way when a fault began or ended. */
const slackMs = 300;

/** A slow check during a fault on a node or component may have waited for the cluster, and not for its command. */
export function withHeldUpChecks(series: Series, { faults = [] }: ExperimentRecord): Series {
  if (!series.isInPod) return series;
  const spans = faults.filter(({ observed = [] }) => observed.some(({ fault }) => !/^(pod\/|serviceaccount\/|dns-)/.test(fault.target)));
  const calls = series.calls.map((call) => {
    const { atMs, tookMs, error, isTimeout } = call;
    const during = spans.filter(({ fromMs, untilMs }) => fromMs < atMs + tookMs && atMs < untilMs);
    // One that was let through at the fault's end had only the rest of its time.
    const isHeldUp =
      error === undefined ? tookMs > hangMsMin && during.length > 0 : isTimeout && during.some(({ untilMs }) => untilMs < atMs + tookMs);
    return isHeldUp ? { ...call, isUnobserved: true } : call;
  });
  return { ...series, calls };
}

/** A client's operations are timed by the arrival of its lines. If they are buffered, or held up by a fault, the times prove nothing. */
export function withoutBlurredBounds(client: ClientRecord, bounds: Bounds, { faults = [] }: ExperimentRecord, found: Findings): Bounds {
  const { recoveryMsMax, latencyMsMax, ...others } = bounds;
  const stall = faults.find(
    ({ observed = [], fromMs, untilMs }) =>
      client.isInPod === true &&
      untilMs - fromMs > hangMsMin &&
      observed.some(({ fault }) => relays.test(fault.target)) &&
      !client.timesMs.some((atMs) => atMs > fromMs + slackMs && atMs < untilMs - slackMs),
  );
  if (stall === undefined && !isBuffered(client)) return bounds;
  const [reason, remedy] = stall
    ? [`its output passes through the API server and a kubelet, and none arrived during the fault "${stall.name}"`, "Run it on the host."]
    : ["its output arrived in large blocks", "Flush it after each line, also in a pipe, and pause between very quick operations."];
  if ((recoveryMsMax ?? latencyMsMax) === undefined)
    found.notChecked.push(`the outages and latencies of client ${client.name} (${reason})`);
  else found.inconclusive.push(`the outages and latencies of client ${client.name} are unknown: ${reason}. ${remedy}`);
  return others;
}
