// The exports that also run in a browser. index.ts adds those that need Node.js.

export { SystemRandom } from "@lenj/base/system-random";
export { abortable, unlessAborted, whenAborted } from "./async/abort.js";
export { BoundedQueue } from "./async/bounded-queue.js";
export { resultOf } from "./async/callback.js";
export { KeyedLock } from "./async/keyed-lock.js";
export { Notifier } from "./async/notifier.js";
export { type PollOptions, pollUntil } from "./async/poll.js";
export { singleFlight } from "./async/single-flight.js";
export { finishSteps, type Steps } from "./async/steps.js";
export { TaskGroup } from "./async/task-group.js";
export { countBefore, defined, getOrInsert, groupBy, isRecord } from "./collections.js";
export { compareStrings } from "./compare-strings.js";
export { SystemClock } from "./drivers/system-clock.js";
export { attempt, coded, hasCode, ignoring, messageOf, succeeds } from "./errors.js";
export { floatTextOf, markFloat, withAllFloatsOf, withFloatsOf } from "./float-text.js";
export { escapePath, formatFixed, formatGoFloat, quote, trimSpace } from "./go-text.js";
export { Heap } from "./heap.js";
export { InvariantError, invariant, unreachable } from "./invariant.js";
export { canonicalJSON, equalJSON } from "./json.js";
export {
  componentAgent,
  emulatedRelease,
  emulatedVersion,
  kubernetesRelease,
  kubernetesReleases,
  kubernetesVersion,
  setEmulatedRelease,
} from "./kubernetes-version.js";
export { type LogFields, type Logger, silentLogger } from "./logger.js";
export { formatIP, type IPAddress, type IPFamily, type IPRange, isInRange, parseIP, parseIPRange, parseZonedIP } from "./net/ip-address.js";
export { addressIn, dnsServiceIn, hostAddressAt, labRanges } from "./net/lab-ranges.js";
export { unavailableInBrowser } from "./platform/unavailable.js";
export { type Random, SeededRandom } from "./random/random.js";
export { parseRegExp } from "./regexp.js";
export * from "./rootless-ids.js";
export { capitalize, cut, editDistance, fnv1a, pathSegments, plural } from "./text.js";
export { type Clock, delay, pause, startDeadline, type Timer, timeoutReason } from "./time/clock.js";
export { formatDurationNs, parseDurationNs } from "./time/duration.js";
export { type ClockSpeed, FastClock, formatClockSpeed, parseClockSpeed, untilWall } from "./time/fast-clock.js";
export { ManualClock } from "./time/manual-clock.js";
export { nextTurn } from "./time/next-turn.js";
export { RunningClock } from "./time/running-clock.js";
export { isTZDatabaseName } from "./time/zones.js";
