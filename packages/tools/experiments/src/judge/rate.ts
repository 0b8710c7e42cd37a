// A verdict on a load or probe must not depend on the scheduled calls that were never made. Pure.
import { countBefore } from "@lenj/base";
import type { RequestRecord, Series } from "../record.js";
import { checkOf, Findings, withoutBound } from "./findings.js";
import { isFailure } from "./outages.js";
import type { Disturbances, RequestFigures } from "./series.js";

/** Of skipped requests, and of slow controls. So few that they may be one short stall are accepted in any case. */
const affectedShareMax = 0.1;
const [skippedMax, slowControlsMax] = [50, 2];
const controlMsMax = 25;
/** A smaller share is not worth a note. */
const notedShareMin = 0.02;

/** While the calls in flight succeed, those that had to wait for them have not failed. They were skipped. */
function withoutUnsent(calls: readonly RequestRecord[]): RequestRecord[] {
  let [isServing, pending] = [false, 0];
  const sent = calls.flatMap((call) => {
    const skipped = pending + (call.skipped ?? 0);
    const isSent = call.isUnobserved === true || !call.isUnsent;
    if (isSent) isServing = !isFailure(call);
    pending = isSent || !isServing ? 0 : skipped + 1;
    return pending > 0 ? [] : { ...call, skipped };
  });
  return sent.map((call, at) => (at === sent.length - 1 ? { ...call, skipped: call.skipped + pending } : call));
}

/** As if each skipped call had fared like the next one that was made. */
const filledIn = (calls: readonly RequestRecord[]): RequestRecord[] =>
  calls.flatMap((call) => new Array<RequestRecord>(1 + (call.skipped ?? 0)).fill(call));

/** The calls of the whole run, and those of each fault and step. */
function windowsOf(calls: readonly RequestRecord[], { spans, countedUntilMs }: Disturbances): { calls: RequestRecord[]; when: string }[] {
  return [{ name: "", fromMs: 0, untilMs: countedUntilMs ?? Number.POSITIVE_INFINITY }, ...spans].map(({ name, fromMs, untilMs }) => ({
    calls: calls.slice(
      countBefore(calls, ({ atMs }) => atMs < fromMs),
      countBefore(calls, ({ atMs }) => atMs <= untilMs),
    ),
    when: name && ` during "${name}"`,
  }));
}

/** "400 of the 1000 requests to web" */
function findShortfall({ name, calls: all }: Series, disturbances: Disturbances): string | undefined {
  return windowsOf(all, disturbances).flatMap(({ calls, when }) => {
    const due = filledIn(calls).length;
    const missing = due - calls.length;
    return missing > Math.max(skippedMax, affectedShareMax * due) ? `${missing} of the ${due} requests to ${name}${when}` : [];
  })[0];
}

/** Runs `judge` on the calls that were made. A bound is judged only if the skipped calls would not have changed its outcome. */
export function judgeAtRate(
  given: Series,
  kind: "requests" | "probe",
  found: Findings,
  disturbances: Disturbances,
  judge: (series: Series, found: Findings) => RequestFigures,
): RequestFigures {
  const series = { ...given, calls: withoutUnsent(given.calls) };
  const filled = filledIn(series.calls);
  const missing = filled.length - series.calls.length;
  if (missing === 0) return judge(series, found);
  const [seen, steady] = [new Findings(), new Findings()];
  const figures = judge(series, seen);
  judge({ ...series, calls: filled }, steady);
  const shortfall = kind === "requests" ? findShortfall(series, disturbances) : undefined;
  const doubted = seen.measurements.filter(({ isMet }, at) => isMet !== steady.measurements[at]?.isMet || (isMet && shortfall));
  found.measurements.push(...seen.measurements.map((one) => (doubted.includes(one) ? withoutBound(one) : one)));
  found.violations.push(...seen.violations.filter(({ check }) => !doubted.some(({ subject, name }) => check === checkOf(subject, name))));
  found.inconclusive.push(...seen.inconclusive);
  found.notChecked.push(...seen.notChecked);
  const [about, remedy] = kind === "requests" ? ["requests to", "Lower `perSecond`."] : ["checks of probe", "Raise `every`."];
  const text = `${shortfall ?? `${missing} of the ${filled.length} ${about} ${series.name}`} were skipped`;
  if (shortfall !== undefined || doubted.length > 0)
    found.inconclusive.push(`${text}, because the host was too busy or too many were in flight. ${remedy}`);
  else if (missing >= notedShareMin * filled.length) found.notChecked.push(`the full rate (${text})`);
  return figures;
}

/** A run that cannot keep up with its own load delays and fails its own requests and checks. */
export function doubtOverload(controls: readonly RequestRecord[], found: Findings, disturbances: Disturbances): void {
  const isSlow = (call: RequestRecord): boolean => isFailure(call) || call.tookMs > controlMsMax;
  const slow = windowsOf(filledIn(controls), disturbances).find(
    ({ calls }) => calls.filter(isSlow).length > Math.max(slowControlsMax, affectedShareMax * calls.length),
  );
  if (slow !== undefined)
    found.withdraw(
      `Lenj could not keep up with the load${slow.when}, and delayed it. Lower \`perSecond\`, raise \`every\`, or use a quieter host.`,
    );
}
