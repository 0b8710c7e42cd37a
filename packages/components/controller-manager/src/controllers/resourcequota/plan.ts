// What a quota's status says is in use, counted anew from the objects there are. Pure.
//
// RQ1. The api-server books what it lets in before the object exists. Usage goes down only when nothing was booked for a while: until then
//      a cache may not show yet what was booked.
// RQ2. A cache that has lost its watch lags for longer. Until it has shown what was booked, only the api-server's own list frees room.
// Source: pkg/controller/resourcequota/resource_quota_controller.go syncResourceQuota.
import { type Amounts, formatAmounts, parseAmounts } from "@lenj/api/quota";
import type { Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";

/** A cache shows a new object within this time. */
export const BOOKING_MS = 1_000;
/** Some pods leave a quota by time alone. */
export const RECOUNT_MS = 300_000;

export interface ObservedQuota {
  readonly object: corev1.ResourceQuota;
  /** By the names of `hard` about which anything is known. */
  readonly counted: Amounts;
  /** Since usage last went up; undefined: not as long as this process watches. */
  readonly bookedMsAgo: number | undefined;
}

export const isSettled = (bookedMsAgo: number | undefined): boolean => bookedMsAgo === undefined || bookedMsAgo >= BOOKING_MS;

/** Whether a count is below `used` for some name, or is the first for it. */
export const freesRoom = (counted: Amounts, used: Amounts): boolean =>
  [...counted].some(([name, amount]) => (used.get(name)?.compare(amount) ?? 1) > 0);

export function planQuota({ object, counted, bookedMsAgo }: ObservedQuota): Plan {
  const hard = object.spec?.hard ?? {};
  const before = parseAmounts(object.status?.used);
  const used = new Map([...before].filter(([name]) => name in hard));
  let isHeldBack = false;
  for (const [name, amount] of counted) {
    const isLess = (before.get(name)?.compare(amount) ?? 0) > 0;
    if (isLess && !isSettled(bookedMsAgo)) isHeldBack = true;
    else if (before.get(name)?.equals(amount) !== true) used.set(name, amount);
  }
  const status = { hard, used: formatAmounts(used) };
  return { status: () => status, requeueAfterMs: isHeldBack ? BOOKING_MS - (bookedMsAgo ?? 0) : RECOUNT_MS };
}
