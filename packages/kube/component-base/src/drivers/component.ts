// Life of a process: flags, logger, health and metrics, signals, orderly stop.

import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import {
  type Clock,
  FastClock,
  type Logger,
  messageOf,
  parseClockSpeed,
  type Random,
  SystemClock,
  SystemRandom,
  setEmulatedRelease,
  slowHandshakes,
} from "@lenj/base";
import { lenjVersion } from "@lenj/base/installation";
import { allowConcurrentWaits } from "@lenj/base/listeners";
import type { Registry } from "prom-client";
import { type Emulation, emulationFlags, emulationOf, gateProblems } from "../emulation/index.js";
import { boolFlag, type FlagSpecs, type FlagValues, formatUsage, type ParsedFlags, parseFlags, stringFlag } from "../flags.js";
import { HealthChecks } from "../health-checks.js";
import { createLogger, type LogFormat, type LoggingChoice, redirectConsole } from "./logging.js";
import { createMetrics } from "./metrics.js";

/** What a component is given to run in. */
export interface ComponentContext {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: Random;
  /** The process's Prometheus registry; served at /metrics. */
  readonly metrics: Registry;
  /** Named checks behind /healthz, /livez and /readyz. */
  readonly health: HealthChecks;
  /** Aborted when the process was told to stop. */
  readonly signal: AbortSignal;
  /** Set for a component that `emulates`. */
  readonly emulation?: Emulation | undefined;
}

/** A started component. */
export interface RunningComponent {
  /** Stops accepting, finishes accepted work, releases everything. Called once, on SIGTERM or SIGINT or after `failed`. */
  close(): Promise<void>;
  /** Resolves if the component cannot go on; the process then closes it and exits 1. */
  readonly failed?: Promise<Error>;
  /** Resolves once there is nothing left to do; the process then closes it and exits 0. */
  readonly finished?: Promise<void>;
}

export interface ComponentDefinition<F extends FlagSpecs> {
  /** As in process lists and logs: "lenj-scheduler". */
  readonly name: string;
  readonly description: string;
  readonly flags: F;
  /** Adds `--emulated-version` and `--feature-gates`. The function returns the component's own problems with them. */
  readonly emulates?: true | ((options: FlagValues<F>, emulation: Emulation) => readonly string[]);
  /** Default: the process's own. */
  readonly commandLine?: readonly string[];
  /** Everything wrong with the options beyond single flags; all of it is reported at once. */
  readonly validate?: (options: FlagValues<F>, given: ReadonlySet<string>) => readonly string[];
  /** What flags of the component's own say about logging. Default: `--v` decides, and lines go to standard error. */
  readonly logging?: (options: FlagValues<F>) => LoggingChoice;
  /** Prints what is wrong with the flags. Default: to standard error. */
  readonly reportProblems?: (text: string) => void;
  readonly start: (options: FlagValues<F>, context: ComponentContext) => Promise<RunningComponent>;
}

const commonFlags = {
  v: stringFlag("Log verbosity: 0 is info, 4 or higher is debug", "0"),
  "log-format": stringFlag("Log format: json or text", "json"),
  "clock-speed": stringFlag("Speed up the wall clock: x60@MS runs it 60 times as fast, starting at Unix time MS (milliseconds)", ""),
  version: boolFlag("Print the version and exit"),
} as const;

/** What the components of a combined process log when one of the others has ended it. */
export const bystanderMessage = "Stopping: another component of this process has exited";

/** Accepted work gets this long to finish after SIGTERM; then the process ends with exit code 1. */
const closeTimeoutMs = 30_000;

/**
 * Runs a component until SIGTERM or SIGINT and ends the process: 0 after an orderly stop, 1 when it failed, 2 for bad flags.
 * A second signal ends it at once.
 */
export async function runComponent<F extends FlagSpecs>(definition: ComponentDefinition<F>): Promise<void> {
  await runTogether([prepareComponent(definition)]);
}

/** Runs a component until a signal, until `othersEnded`, or until `alone` stops only this one; resolves with its exit code. */
export type PreparedComponent = (othersEnded: Promise<void>, alone?: AbortSignal) => Promise<number>;

/** As `runComponent`, for several in one process: when one ends, all do. None starts unless all could be prepared. */
export async function runTogether(components: readonly (PreparedComponent | undefined)[]): Promise<void> {
  if (!components.every((run) => run !== undefined)) return;
  setDefaultAutoSelectFamilyAttemptTimeout(slowHandshakes.autoSelectFamilyAttemptTimeout);
  let onEnded = (): void => {};
  const oneEnded = new Promise<void>((resolve) => {
    onEnded = resolve;
  });
  const codes = await Promise.all(components.map((run) => run(oneEnded).finally(onEnded)));
  // Components own their resources; what is left then is idle keep-alive sockets of libraries.
  process.exit(Math.max(...codes));
}

/** Reads its flags. Undefined when there is nothing to run: help, the version or what is wrong has been printed. */
export function prepareComponent<F extends FlagSpecs>(definition: ComponentDefinition<F>): PreparedComponent | undefined {
  const specs = { ...commonFlags, ...(definition.emulates && emulationFlags), ...definition.flags };
  const parsed = parseFlags(specs, definition.commandLine ?? process.argv.slice(2));
  if (parsed.help) {
    process.stdout.write(formatUsage(definition.name, definition.description, specs));
    return undefined;
  }
  const common = parsed.values as FlagValues<typeof commonFlags>;
  if (common.version) {
    process.stdout.write(`${definition.name} v${lenjVersion()}\n`);
    return undefined;
  }
  const options = parsed.values as unknown as FlagValues<F>;
  const problems = [...parsed.problems, ...commonProblems(common), ...validationProblems(definition, options, parsed)];
  const emulation = definition.emulates && emulationOf(parsed.values as FlagValues<typeof emulationFlags>);
  if (emulation !== undefined && parsed.problems.length === 0)
    problems.push(
      ...gateProblems(emulation),
      ...(typeof definition.emulates === "function" ? definition.emulates(options, emulation) : []),
    );
  if (problems.length > 0) {
    const { reportProblems = (text) => process.stderr.write(text) } = definition;
    reportProblems(`${problems.map((problem) => `Error: ${problem}`).join("\n")}\n`);
    process.exitCode = 2;
    return undefined;
  }
  if (parsed.given.has("emulated-version") && emulation !== undefined) setEmulatedRelease(emulation.release);
  const logging = definition.logging?.(options) ?? {};
  const logger = createLogger({
    ...logging,
    component: definition.name,
    format: common.logFormat as LogFormat,
    level: Number(common.v) >= 4 ? "debug" : (logging.level ?? "info"),
  });
  redirectConsole(logger);
  allowConcurrentWaits();
  const speed = parseClockSpeed(common.clockSpeed);
  const clock = speed === undefined ? new SystemClock() : new FastClock(new SystemClock(), speed);
  return (othersEnded, alone) => runUntilStopped(definition, options, { logger, clock, emulation, othersEnded }, alone);
}

/** What validation finds beside the flags that could not even be read, whose values are not what was meant. */
function validationProblems<F extends FlagSpecs>(
  definition: ComponentDefinition<F>,
  options: FlagValues<F>,
  parsed: ParsedFlags<F>,
): string[] {
  const unreadable = new Set(parsed.problems.flatMap((problem) => /--[a-z0-9-]+/g.exec(problem)?.[0] ?? []));
  const found = definition.validate?.(options, parsed.given) ?? [];
  return found.filter((problem) => ![...problem.matchAll(/--[a-z0-9-]+/g)].some(([flag]) => unreadable.has(flag)));
}

function commonProblems(common: FlagValues<typeof commonFlags>): string[] {
  const problems: string[] = [];
  if (!/^\d+$/.test(common.v)) problems.push(`invalid argument ${JSON.stringify(common.v)} for "--v" flag: must be a number`);
  if (common.logFormat !== "json" && common.logFormat !== "text") {
    problems.push(`invalid argument ${JSON.stringify(common.logFormat)} for "--log-format" flag: must be "json" or "text"`);
  }
  if (common.clockSpeed !== "" && parseClockSpeed(common.clockSpeed) === undefined)
    problems.push(`invalid argument ${JSON.stringify(common.clockSpeed)} for "--clock-speed" flag: must be like x60@1700000000000`);
  return problems;
}

async function runUntilStopped<F extends FlagSpecs>(
  definition: ComponentDefinition<F>,
  options: FlagValues<F>,
  {
    logger,
    clock,
    emulation,
    othersEnded,
  }: Pick<ComponentContext, "logger" | "clock" | "emulation"> & { readonly othersEnded: Promise<void> },
  alone: AbortSignal | undefined,
): Promise<number> {
  const stop = new AbortController();
  const stopped = new Promise<"signal">((resolve) => {
    const onSignal = (signalName: NodeJS.Signals): void => {
      if (stop.signal.aborted) process.exit(1);
      logger.info("Stopping", { signal: signalName });
      stop.abort(new Error(`Received ${signalName}`));
      resolve("signal");
    };
    process.on("SIGTERM", onSignal);
    process.on("SIGINT", onSignal);
    alone?.addEventListener("abort", () => {
      if (stop.signal.aborted) return;
      process.off("SIGTERM", onSignal).off("SIGINT", onSignal);
      onSignal("SIGTERM");
    });
    void othersEnded.then(() => {
      if (stop.signal.aborted) return;
      logger.warn(bystanderMessage);
      stop.abort(new Error("Another component has exited"));
      resolve("signal");
    });
  });
  const crashed = new Promise<Error>((resolve) => {
    process.on("uncaughtException", (error: Error) => resolve(error));
    process.on("unhandledRejection", (reason) => resolve(reason instanceof Error ? reason : new Error(String(reason))));
  });
  const context: ComponentContext = {
    logger,
    clock,
    random: new SystemRandom(),
    metrics: createMetrics(),
    health: new HealthChecks(reportFailures(logger, clock)),
    signal: stop.signal,
    emulation,
  };
  let running: RunningComponent;
  try {
    running = await Promise.race([
      definition.start(options, context),
      crashed.then((error) => Promise.reject(error)),
      // It may be waiting for the one that has ended.
      othersEnded.then(() => Promise.reject(stop.signal.reason)),
    ]);
  } catch (error) {
    if (stop.signal.aborted) return 0;
    logger.error("Failed to start", { error });
    stop.abort(error);
    return 1;
  }
  logger.info("Started");
  const outcome = await Promise.race([
    stopped,
    crashed,
    ...(running.failed === undefined ? [] : [running.failed]),
    ...(running.finished === undefined ? [] : [running.finished.then(() => "finished" as const)]),
  ]);
  const isOrderly = outcome === "signal" || outcome === "finished";
  if (!isOrderly) {
    logger.error("Failed", { error: outcome });
    stop.abort(outcome);
  }
  const closed = await closeInTime(running, logger);
  logger.info("Stopped");
  stop.abort();
  return isOrderly && closed ? 0 : 1;
}

/** Probes ask every few seconds: the same reason is told again once a minute. */
const reportFailureEveryMs = 60_000;

function reportFailures(logger: Logger, clock: Clock): (check: string, error: unknown) => void {
  const told = new Map<string, { readonly reason: string; readonly atMs: number }>();
  return (check, error) => {
    const reason = messageOf(error);
    const last = told.get(check);
    const atMs = clock.monotonicMs();
    if (last?.reason === reason && atMs - last.atMs < reportFailureEveryMs) return;
    told.set(check, { reason, atMs });
    logger.warn("Health check failed", { check, reason });
  };
}

async function closeInTime(running: RunningComponent, logger: Logger): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<false>((resolve) => {
    timer = setTimeout(() => resolve(false), closeTimeoutMs);
  });
  try {
    const closed = await Promise.race([running.close().then(() => true), timedOut]);
    if (!closed) logger.error("Stop did not finish in time", { timeoutMs: closeTimeoutMs });
    return closed;
  } catch (error) {
    logger.error("Stop failed", { error });
    return false;
  } finally {
    clearTimeout(timer);
  }
}
