// The system calls in which a thread sleeps until a timeout. Only x86-64. Pure. Sources: their manual pages.
import { syscallNumber } from "@lenj/syscalls";

export interface SystemCall {
  readonly number: number;
  readonly args: readonly bigint[];
}

export interface TimedWait {
  readonly timeoutMs: number;
  /** Set if the timeout is a time on this clock, and not a duration. */
  readonly clock?: "realtime" | "monotonic" | undefined;
  /** What the call returns at its timeout. */
  readonly result: number;
  /** select must clear its sets, so it gets a timeout of zero at this address, and restarts. */
  readonly clearedAddress?: bigint;
}

/** Reads the two words of a timespec or a timeval. */
export type ReadTime = (address: bigint) => readonly [bigint, bigint];

const [EINTR, EAGAIN, ETIMEDOUT] = [-4, -11, -110];
const [FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_CLOCK_REALTIME, futexFlags, TIMER_ABSTIME] = [0, 9, 256, 384, 1];
/** ERESTARTNOINTR makes the kernel repeat a call with its arguments. */
export const restart = -513;
/** ERESTART_RESTARTBLOCK continues as restart_syscall, which no longer shows what the thread waits for. */
export const restartHidden = -516;

export const wasInterrupted = (result: number): boolean => result === EINTR || (result <= -512 && result >= restartHidden);

type Decoder = (args: readonly bigint[], read: ReadTime) => TimedWait | undefined;
const intAt = (args: readonly bigint[], position: number): number => Number(BigInt.asIntN(32, args[position] ?? 0n));

const milliseconds =
  (position: number): Decoder =>
  (args) =>
    intAt(args, position) < 0 ? undefined : { timeoutMs: intAt(args, position), result: 0 };

const structure =
  (position: number, result: number, clock?: TimedWait["clock"], unitsPerMs = 1e6): Decoder =>
  (args, read) => {
    const address = args[position];
    if (!address) return undefined;
    const [seconds, fraction] = read(address);
    return { timeoutMs: Number(seconds) * 1_000 + Number(fraction) / unitsPerMs, clock, result };
  };

const select =
  (unitsPerMs: number): Decoder =>
  (args, read) => {
    const wait = structure(4, restart, undefined, unitsPerMs)(args, read);
    return wait && { ...wait, clearedAddress: args[4] ?? 0n };
  };

const decoders: Readonly<Record<string, Decoder>> = {
  epoll_wait: milliseconds(3),
  epoll_pwait: milliseconds(3),
  epoll_pwait2: structure(3, 0),
  poll: milliseconds(2),
  ppoll: structure(2, 0),
  select: select(1e3),
  pselect6: select(1e6),
  nanosleep: structure(0, 0),
  rt_sigtimedwait: structure(2, EAGAIN),
  clock_nanosleep: (args, read) =>
    structure(2, 0, intAt(args, 1) & TIMER_ABSTIME ? (intAt(args, 0) === 0 ? "realtime" : "monotonic") : undefined)(args, read),
  futex: (args, read) => {
    const operation = intAt(args, 1) & ~futexFlags;
    if (operation === FUTEX_WAIT) return structure(3, ETIMEDOUT)(args, read);
    if (operation !== FUTEX_WAIT_BITSET) return undefined;
    return structure(3, ETIMEDOUT, intAt(args, 1) & FUTEX_CLOCK_REALTIME ? "realtime" : "monotonic")(args, read);
  },
};

const byNumber = new Map(Object.entries(decoders).map(([name, decode]) => [syscallNumber("x64", name), decode]));

/** Undefined if the call has no timeout. */
export const decodeTimedWait = ({ number, args }: SystemCall, read: ReadTime): TimedWait | undefined => byNumber.get(number)?.(args, read);
