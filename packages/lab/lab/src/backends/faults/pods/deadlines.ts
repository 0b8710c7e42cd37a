// The system calls that wait until an absolute time. A program computes that time from its skewed clock, but the kernel compares it with
// the true one. Only x86-64. Pure. Sources: futex(2), clock_nanosleep(2), timerfd_settime(2), timer_settime(2), mq_send(3).

/** Where a call has its deadline. */
export interface Deadline {
  /** Of the argument that points to it. */
  readonly position: number;
  /** Of the structure, which ends with a timespec. */
  readonly bytes: number;
  /** Its clock's ID, or the timer that has the clock. */
  readonly clock: number | { readonly timer: "descriptor" | "posix"; readonly id: number };
}

const [CLOCK_REALTIME, CLOCK_MONOTONIC, TIMER_ABSTIME, FUTEX_PRIVATE, FUTEX_CLOCK_REALTIME, FUTEX_LOCK_PI] = [0, 1, 1, 128, 256, 6];
const timespecBytes = 16;

/** FUTEX_LOCK_PI, FUTEX_WAIT_BITSET, FUTEX_WAIT_REQUEUE_PI and FUTEX_LOCK_PI2 with their flags. The timeout of FUTEX_WAIT is relative. */
export const absoluteFutexOperations: readonly number[] = [FUTEX_LOCK_PI, 9, 11, 13].flatMap((operation) =>
  [0, FUTEX_PRIVATE, FUTEX_CLOCK_REALTIME, FUTEX_PRIVATE | FUTEX_CLOCK_REALTIME].map((flags) => operation | flags),
);

const timespec = (position: number, clock = CLOCK_REALTIME): Deadline => ({ position, bytes: timespecBytes, clock });
const timer =
  (kind: "descriptor" | "posix") =>
  ([id = 0, flags = 0]: readonly number[]): Deadline | undefined =>
    flags & TIMER_ABSTIME ? { position: 2, bytes: 2 * timespecBytes, clock: { timer: kind, id } } : undefined;

/** By the name of the call. Each gets the low 32 bits of the arguments. */
export const deadlineFinders: Readonly<Record<string, (args: readonly number[]) => Deadline | undefined>> = {
  futex: ([, operation = 0]) =>
    timespec(3, operation & FUTEX_CLOCK_REALTIME || (operation & ~FUTEX_PRIVATE) === FUTEX_LOCK_PI ? CLOCK_REALTIME : CLOCK_MONOTONIC),
  futex_waitv: (args) => timespec(3, args[4]),
  futex_wait: (args) => timespec(4, args[5]),
  clock_nanosleep: ([clock, flags = 0]) => (flags & TIMER_ABSTIME ? timespec(2, clock) : undefined),
  timerfd_settime: timer("descriptor"),
  timer_settime: timer("posix"),
  mq_timedsend: () => timespec(4),
  mq_timedreceive: () => timespec(4),
};

const secondNs = 1_000_000_000n;
/** Programs pass larger values to wait forever. */
const secondsMax = 2n ** 40n;

/** The structure's last timespec in milliseconds. Undefined for one that is invalid, means "never" or disarms a timer. */
export function readDeadlineMs(structure: Buffer): number | undefined {
  const [seconds, nanoseconds] = [16, 8].map((back) => structure.readBigInt64LE(structure.length - back)) as [bigint, bigint];
  const isPlain = seconds >= 0n && seconds < secondsMax && nanoseconds >= 0n && nanoseconds < secondNs && seconds + nanoseconds > 0n;
  return isPlain ? Number(seconds) * 1_000 + Number(nanoseconds) / 1e6 : undefined;
}

/** A copy of the structure, with its deadline on the true clock. */
export function withoutOffset(structure: Buffer, offsetMs: number): Buffer {
  const [copy, at] = [Buffer.from(structure), structure.length - timespecBytes];
  const shifted = structure.readBigInt64LE(at) * secondNs + structure.readBigInt64LE(at + 8) - BigInt(offsetMs) * 1_000_000n;
  // 0 would disarm a timer.
  const totalNs = shifted > 0n ? shifted : 1n;
  copy.writeBigInt64LE(totalNs / secondNs, at);
  copy.writeBigInt64LE(totalNs % secondNs, at + 8);
  return copy;
}

/** Just after a change, a deadline may stem from either offset. It is the one that gives the nearest time that has not long passed. */
export function likelyOffset(offsetsMs: readonly [now: number, before: number], remainingMs: number): number {
  const lateMsMax = 1_000;
  const plausible = offsetsMs.filter((offsetMs) => remainingMs - offsetMs > -lateMsMax);
  return plausible.length === 0 ? offsetsMs[0] : Math.max(...plausible);
}
