// What the lab reports about a run's faults. The record has their spans and hits from there alone.
import { defined, groupBy } from "@lenj/base";
import {
  combineCaveats,
  describeCaveats,
  describeCut,
  describeInjected,
  type Fault,
  type FaultCaveats,
  faultDescriptors,
  formatHits,
} from "@lenj/faults";
import { type ActiveFault, LabDownError } from "@lenj/lab";
import { abridge, seconds } from "../judge/findings.js";
import type { FaultRecord, ObservedFault, TimelineEntry } from "../record.js";
import type { RunPorts } from "./ports.js";

const idleShareMax = 0.75;
const restartMsMax = 1_000;
const terminatingMsMax = 1_000;
/** A host's delay takes three seconds to deliver what it holds. */
const overrunMsMax = 4_000;
const onsetMsMax = 500;

/** One fault on one target, which the lab has accepted. */
export interface Injection {
  readonly fault: Fault;
  /** Absent for a fault that ends by itself. */
  readonly id: string | undefined;
  /** For a kill of a pod, when the lab sent the signal. */
  readonly requestedMs: number;
  readonly confirmedMs: number;
  readonly damage?: string | undefined;
}

/** The injections of one planned fault. */
export interface LoggedFault extends Omit<FaultRecord, "fromMs" | "untilMs" | "observed" | "earlyEnd" | "bypass" | "miss"> {
  readonly injections: readonly Injection[];
  /** The run itself has cleared it. */
  isReleased?: true;
  causedExit?: string | undefined;
  latePeers?: string;
  /** The role that the file names, such as "store/leader". */
  readonly role?: string;
  bypass?: string | undefined;
  miss?: string | undefined;
}

export class FaultLog {
  readonly #logged: LoggedFault[] = [];
  /** By ID: the latest report, with its times on the run's clock. */
  readonly #reports = new Map<string, ActiveFault>();

  constructor(
    readonly ports: Pick<RunPorts, "lab" | "clock">,
    readonly nowMs: () => number,
    readonly onEntry: (entry: TimelineEntry) => void,
  ) {}

  add(logged: LoggedFault): void {
    this.#logged.push(logged);
  }

  /** As of the last `update`. */
  isActive(id: string): boolean {
    return this.#reports.get(id)?.endedAtMs === undefined;
  }

  /** Asks the lab about the faults that have not ended. */
  async update(): Promise<void> {
    const { lab, clock } = this.ports;
    const owners = new Map(
      this.#logged.flatMap((logged) => logged.injections.flatMap(({ id }) => (id && this.isActive(id) ? [[id, logged] as const] : []))),
    );
    const reports =
      owners.size === 0
        ? []
        : await lab
            .faults({ ids: [...owners.keys()], includeEnded: true })
            .catch((error) => (error instanceof LabDownError ? this.#endAll() : []));
    const startWallMs = clock.wallMs() - this.nowMs();
    for (const report of reports.filter(({ id }) => this.isActive(id))) {
      const { id, fault, injectedAtMs, endedAtMs, endMessage } = report;
      const times = defined({ injectedAtMs: injectedAtMs - startWallMs, endedAtMs: endedAtMs && endedAtMs - startWallMs });
      this.#reports.set(id, { ...report, ...times });
      if (isEarly(report, owners.get(id)))
        this.onEntry({
          atMs: times.endedAtMs ?? 0,
          subject: fault.target,
          text: `lost its ${fault.type.replace(/-fault$/, "")} fault early: ${endMessage}`,
          code: "fault-interrupted",
          isFault: false,
        });
    }
  }

  /** In place of the reports of a lab that has stopped. */
  #endAll(): ActiveFault[] {
    const endedAtMs = this.ports.clock.wallMs();
    return this.#logged
      .flatMap(({ injections }) => injections)
      .flatMap(({ id, fault, confirmedMs }) => {
        if (id === undefined) return [];
        const last = this.#reports.get(id) ?? { id, fault, injectedAtMs: confirmedMs };
        const injectedAtMs = endedAtMs - this.nowMs() + last.injectedAtMs;
        return { ...last, injectedAtMs, endedAtMs, endReason: "Interrupted", endMessage: "the lab stopped" };
      });
  }

  /** One for each target. */
  get injected(): Fault[] {
    return this.#logged.flatMap(({ injections }) => injections.map(({ fault }) => fault));
  }

  /** Those that may have spared the packets of a peer, unless the file expects that. */
  get masked(): Fault[] {
    return this.#logged
      .flatMap(({ injections, allow }) => (allow?.includes("no-hits") ? [] : injections))
      .flatMap(({ id = "", fault }) => (this.#reports.get(id)?.maskedPackets ? fault : []));
  }

  /** A fault that is still in effect lasts until now. */
  get records(): FaultRecord[] {
    return this.#logged.map((logged) => this.#recordOf(logged)).sort((one, other) => one.fromMs - other.fromMs);
  }

  #recordOf(logged: LoggedFault): FaultRecord {
    const { injections, isReleased, causedExit, bypass, role, miss: given, ...planned } = logged;
    const reportOf = ({ id = "" }: Injection): ActiveFault | undefined => this.#reports.get(id);
    const damageOf = (one: Injection, damage = reportOf(one)?.damage ?? one.damage): FaultCaveats =>
      damage ? { damage: injections.length > 1 ? `${one.fault.target}: ${damage}` : damage } : {};
    const caveatsOf = (some: readonly Injection[]): FaultCaveats =>
      combineCaveats(some.map((one) => ({ ...reportOf(one), ...damageOf(one) })));
    // Processes begin to die before the lab has confirmed that all are gone.
    const startOf = (one: Injection): number =>
      faultDescriptors[one.fault.type].terminates ? one.requestedMs : (reportOf(one)?.injectedAtMs ?? one.confirmedMs);
    const endOf = (one: Injection): number => (one.id === undefined ? one.confirmedMs : (reportOf(one)?.endedAtMs ?? this.nowMs()));
    const observed = [...groupBy(injections, ({ fault }) => fault.type).values()].map((some): ObservedFault => {
      const counts = some.flatMap((one) => reportOf(one)?.hits ?? []);
      const cuts = some.flatMap((one) => reportOf(one)?.cut ?? []);
      return {
        fault: (some[0] as Injection).fault,
        ...(counts.length > 0 && { hits: counts.reduce((sum, hits) => sum + hits) }),
        ...defined({ probeHits: caveatsOf(some).probeHits }),
        ...(cuts.length === some.length && { cuts }),
      };
    });
    const first = injections.find((one) => [reportOf(one)].some((report) => report !== undefined && isEarly(report, logged)));
    const early = first && reportOf(first);
    const where = injections.length > 1 ? ` on ${early?.fault.target}` : "";
    const interruption = first && early && `after ${seconds(endOf(first) - startOf(first))}${where}, ${early.endMessage}`;
    const deletedTarget = injections.find((one) => (reportOf(one)?.terminatingMs ?? 0) > terminatingMsMax)?.fault.target;
    const earlyEnd = interruption ?? (deletedTarget && `${deletedTarget} was deleted, and then remained only as Terminating`);
    const effects = observed.flatMap(({ fault, hits, cuts = [] }) => [
      describeEffects(injections.flatMap((one) => (one.fault.type === fault.type ? { ...reportOf(one), fault: one.fault } : []))),
      ...(hits === undefined ? [] : [`hit ${formatHits(fault.type, hits)}`]),
      ...cuts.flatMap(describeCut),
    ]);
    const idleMsOf = (one: Injection): number => reportOf(one)?.idleMs ?? 0;
    const wasIdle = (one: Injection): boolean =>
      ["stress", "clock-skew"].includes(one.fault.type) && idleMsOf(one) > Math.max(0, idleShareMax * (endOf(one) - startOf(one)));
    // It does have an effect if it prolongs another kill's hold.
    const isProlonging = (one: Injection): boolean =>
      this.#logged
        .flatMap((other) => other.injections)
        .some(
          (other) =>
            other !== one &&
            other.fault.type === "kill" &&
            other.fault.target === one.fault.target &&
            startOf(other) <= one.confirmedMs &&
            endOf(other) + restartMsMax >= startOf(one) &&
            other.id !== undefined &&
            (!reportOf(other)?.wasDown || (startOf(other) < startOf(one) && isProlonging(other))),
        );
    const killedNothing = (one: Injection): boolean => reportOf(one)?.wasDown === true && one.damage === undefined && !isProlonging(one);
    const miss =
      (injections.every(killedNothing) ? "it found no running container to kill" : given) ??
      (causedExit === undefined && injections.every(wasIdle) ? "its container was down for most of that time" : undefined);
    const isMissed = (one: Injection): boolean =>
      reportOf(one)?.hits === 0 || killedNothing(one) || (causedExit === undefined && wasIdle(one));
    const byTarget = [...groupBy(injections, ({ fault }) => fault.target)];
    const missed = byTarget.flatMap(([target, some]) => (some.every(isMissed) ? target : []));
    const missedTargets = missed.length > 0 && missed.length < byTarget.length ? missed : undefined;
    const detail = [
      ...(role ? [`chosen as ${role}`] : []),
      ...effects,
      ...(missedTargets ? [`hit nothing on ${abridge(missedTargets, 3).join(", ")}`] : []),
      ...(causedExit ? [causedExit] : []),
      ...(miss ? [miss] : describeCaveats(caveatsOf(injections))),
      ...(planned.latePeers ? [`missed the later peer ${planned.latePeers}`] : []),
      ...(interruption ? [`ended early ${interruption}`] : []),
    ].join("; ");
    // The end of the others includes the start of their target.
    const timed = injections.filter(({ fault }) => !faultDescriptors[fault.type].terminates && fault.type !== "clock-skew");
    const excessMs = Math.max(...timed.map((one) => endOf(one) - startOf(one) - (reportOf(one)?.durationMs ?? Number.POSITIVE_INFINITY)));
    const overrunMs = excessMs > overrunMsMax ? excessMs : undefined;
    const span = { fromMs: Math.min(...injections.map(startOf)), untilMs: Math.max(...injections.map(endOf)) };
    const lagMs = span.fromMs - Math.min(...injections.map(({ requestedMs }) => requestedMs));
    const onsetMs = lagMs > onsetMsMax ? lagMs : undefined;
    return { ...planned, ...span, observed, detail, ...defined({ earlyEnd, onsetMs, overrunMs, bypass, miss }) };
  }
}

const isEarly = ({ endReason }: ActiveFault, logged: LoggedFault | undefined): boolean =>
  endReason === "Interrupted" || (endReason === "Cleared" && logged?.isReleased !== true);

/** Without the command that would end them. Each target may have other peers. */
function describeEffects(faults: readonly Pick<ActiveFault, "fault" | "wasDown">[]): string {
  const texts = faults.map((one) => describeInjected({ ...one, endedAtMs: 0 }));
  const each = faults.map(({ fault }, at) => `${fault.target} ${texts[at]}`);
  return new Set(texts).size === 1 ? String(texts[0]) : abridge(each, 3).join(", ");
}
