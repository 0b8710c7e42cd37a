// The lab API on any backend: validates requests, refuses what the backend does not declare, keeps faults and records events.

import type { Clock } from "@lenj/base";
import {
  combineCaveats,
  describeInjected,
  durationMsMax,
  type Fault,
  type FaultType,
  faultDescriptors,
  faultTypes,
  hasNodeSet,
  isLasting,
  parametersOf,
  qualifyTarget,
  scopeOf,
  scopesOf,
  summarizeCut,
  type TargetScope,
  toFault,
  withDuration,
} from "@lenj/faults";
import type { LabBackend, ObjectFaultHandler, ObjectFaultHandlers } from "../backends/backend.js";
import type { EventFeed } from "../events/event-feed.js";
import { findProblems, formatProblem, isReady } from "../status/problems.js";
import type { ActiveFault, LabStatus } from "./control.js";
import { LabError, refusing, unknownName } from "./errors.js";
import { FaultKeeper } from "./fault-keeper.js";
import { injectMembers, joinMembers, splitIDs } from "./inject-members.js";
import type {
  Capabilities,
  Change,
  EventCode,
  EventOptions,
  FaultQuery,
  FaultSelector,
  Injected,
  InjectOptions,
  LabClient,
  LabEvent,
  LabOperations,
  LabSession,
  ObjectReference,
  SessionOptions,
} from "./lab-client.js";
import { earlierSession, type ObjectList, SessionObjects } from "./session-objects.js";

const endedFaultsShown = 10;

export class LabService implements LabClient {
  readonly #keeper: FaultKeeper;
  readonly #events: EventFeed;
  readonly #objects: SessionObjects;
  /** By session: what ends its request for volatile volumes. */
  readonly #volumeRequests = new Map<string, (() => void) | undefined>();

  constructor(
    readonly backend: LabBackend,
    { clock, events, owned }: { readonly clock: Clock; readonly events: EventFeed; readonly owned?: ObjectList },
  ) {
    this.#events = events;
    // A virtual lab reads its own status regularly.
    this.#keeper = new FaultKeeper(clock, (event) => void events.add(event), backend.name !== "virtual");
    this.#objects = new SessionObjects(backend, this.#keeper, owned);
  }

  /** Whether a failed attempt to clear a fault is being retried, or an object is still to be deleted. */
  get isClearing(): boolean {
    return this.#keeper.failures.length > 0 || !this.#objects.isEmpty;
  }

  /** Unlike `faults()`, it changes nothing, so it may list a fault that something else has just ended. */
  get knownFaults(): ActiveFault[] {
    return this.#keeper.faults;
  }

  get endedFaults(): readonly ActiveFault[] {
    return this.#keeper.ended;
  }

  /** For a lab that continues another. The fault loses its session and its count of hits. */
  restoreFault(record: ActiveFault): Promise<void> {
    return this.#keeper.restore(record, this.#handlerOf(record.fault.type, record.fault.target));
  }

  async status(): Promise<LabStatus> {
    return this.#statusOf(...(await Promise.all([this.backend.status(), this.#activeFaults()])));
  }

  /** With `knownFaults`, so it changes nothing. */
  async knownStatus(): Promise<LabStatus> {
    return this.#statusOf(await this.backend.status(), this.knownFaults);
  }

  #statusOf(status: Awaited<ReturnType<LabBackend["status"]>>, faults: ActiveFault[]): LabStatus {
    const { ended, failures: failedUndos } = this.#keeper;
    const found = {
      ...status,
      backend: this.backend.name,
      faults,
      failedUndos,
      ...(ended.length > 0 && { endedFaults: ended.slice(-endedFaultsShown) }),
    };
    const problemDetails = findProblems(found);
    return { ...found, isReady: isReady(found), problems: problemDetails.map(formatProblem), problemDetails };
  }

  async capabilities(): Promise<Capabilities> {
    const { name, operations } = this.backend;
    const faults = await Promise.all(this.#supported("lab").map(async (type) => [type, await this.#targetsOf(type)] as const));
    return {
      backend: name,
      faults: Object.fromEntries(faults),
      podFaults: this.#supported("pod"),
      serviceAccountFaults: this.#supported("service account"),
      operations: Object.keys(operations) as (keyof LabOperations)[],
    };
  }

  events(options?: EventOptions): AsyncIterable<LabEvent> {
    return this.#events.read(options);
  }

  async inject(given: Fault, { dryRun, ...lifetime }: InjectOptions & { readonly session?: string } = {}): Promise<Injected> {
    const { durationMs } = lifetime;
    const fault = refusing("INVALID_ARGUMENT", () => validate(given, durationMs));
    if (hasNodeSet(fault)) return joinMembers(fault, await injectMembers(this, fault, { ...lifetime, dryRun: dryRun === true }));
    const handler = this.#handlerOf(fault.type, fault.target);
    await handler.check?.(fault);
    if (scopeOf(fault.target) === "lab") checkTargets(fault, await this.#targetsOf(fault.type));
    const describe = (wasDown = false): string =>
      durationMs === undefined
        ? describeInjected({ fault, wasDown })
        : `${describeInjected({ fault, wasDown, durationMs })} (for ${durationMs / 1_000} s)`;
    const change = { subject: fault.target, text: describe() };
    if (dryRun === true) return change;
    const { clock } = this.#keeper;
    const requestedAtMs = clock.wallMs();
    // In this order, a stall between the two readings cannot date the signal after its effects.
    const waitOf = (nowMs = clock.wallMs(), agoMs = handler.signalledAgoMs?.(fault)): Pick<Injected, "waitedMs"> =>
      agoMs === undefined ? {} : { waitedMs: Math.max(0, Math.floor(nowMs - agoMs - requestedAtMs)) };
    const damageOf = (damage = handler.caveatsOf?.(fault)?.damage): Pick<Injected, "damage"> => (damage === undefined ? {} : { damage });
    const confirm = (text: string, loss = damageOf().damage): Injected => ({
      ...waitOf(),
      ...damageOf(),
      ...this.#record("fault-injected", { ...change, text: loss === undefined ? text : `${text}; ${loss}` }),
    });
    if (!isLasting(fault)) {
      await handler.inject(fault);
      const caveats = damageOf().damage === undefined ? {} : combineCaveats([handler.caveatsOf?.(fault) ?? {}]);
      this.#keeper.note(fault, { ...lifetime, ...caveats }, requestedAtMs + (waitOf().waitedMs ?? 0));
      await this.#keeper.prune();
      return confirm(describe(caveats.wasDown));
    }
    // Before, too: a fault that has ended unnoticed must not count as overlapping with this one.
    await this.#keeper.prune();
    const id = await this.#keeper.apply(fault, handler, lifetime);
    const { cut, wasDown } = this.#keeper.faults.find((one) => one.id === id) ?? {};
    return { id, ...confirm(describe(wasDown), cut && summarizeCut(cut)) };
  }

  async faults({ includeEnded = false, ids: given }: FaultQuery = {}): Promise<ActiveFault[]> {
    const ids = splitIDs(given);
    await Promise.all([this.#keeper.prune(), this.#keeper.countHits(ids)]);
    return [...(includeEnded ? this.#keeper.ended : []), ...this.#keeper.faults]
      .filter(({ id }) => ids?.includes(id) ?? true)
      .sort((one, other) => one.injectedAtMs - other.injectedAtMs);
  }

  async clear({ ids, types, target }: FaultSelector): Promise<Change[]> {
    const active = await this.#activeFaults();
    const unknown = ids?.find((id) => !active.some((one) => id.split(",").includes(one.id)));
    if (unknown !== undefined)
      throw new LabError("NOT_FOUND", `No active fault has the ID ${JSON.stringify(unknown)}. \`lenj faults\` lists them.`);
    const selected = active.filter(
      ({ id, fault }) =>
        (splitIDs(ids)?.includes(id) ?? true) &&
        (types?.includes(fault.type) ?? true) &&
        qualifyTarget(target ?? fault.target) === fault.target,
    );
    return await this.#keeper.clear(selected.map(({ id }) => id));
  }

  async openSession({ volatileNamespace }: SessionOptions = {}): Promise<LabSession> {
    const session = this.#keeper.openSession();
    if (volatileNamespace !== undefined) this.#volumeRequests.set(session, await this.backend.requestVolatileVolumes?.(volatileNamespace));
    return {
      id: session,
      inject: (fault, options) => this.inject(fault, { ...options, session }),
      own: (object) => this.own(session, object),
      use: (uids) => this.use(session, uids),
      close: () => this.closeSession(session),
    };
  }

  closeSession(session: string): Promise<void> {
    this.#volumeRequests.get(session)?.();
    this.#volumeRequests.delete(session);
    this.#objects.release(session);
    return this.#keeper.endSession(session);
  }

  async own(session: string, object: ObjectReference): Promise<void> {
    this.#objects.own(session, object);
  }

  async use(session: string, uids: readonly string[]): Promise<string[]> {
    return this.#objects.use(session, uids);
  }

  /** Cleans up after the sessions that were open when the lab last stopped. */
  closeEarlierSessions(): Promise<void> {
    return this.closeSession(earlierSession);
  }

  readonly resume: LabOperations["resume"] = (target) =>
    scopeOf(target) === "pod" ? this.#endOnPod("pause", target) : this.#change(() => this.#operation("resume")(target));
  readonly start: LabOperations["start"] = (target) =>
    scopeOf(target) === "pod" ? this.#endOnPod("kill", target) : this.#change(() => this.#operation("start")(target));
  readonly replace: LabOperations["replace"] = (target) => this.#change(() => this.#operation("replace")(target));
  readonly powerOn: LabOperations["powerOn"] = (node) => this.#change(() => this.#operation("powerOn")(node));
  readonly heal: LabOperations["heal"] = async (host, other) => {
    if (host !== undefined && scopeOf(host) === "pod") return await this.#endOnPod("partition", host, other);
    if (host === undefined) await this.#clearWhere(({ type, target }) => type === "partition" && scopeOf(target) === "pod");
    return await this.#change(() => this.#operation("heal")(host, other));
  };
  readonly selectPods: LabOperations["selectPods"] = async (selection) => this.#operation("selectPods")(selection);
  readonly scale: LabOperations["scale"] = (...args) => this.#change(() => this.#operation("scale")(...args), "lab-scaled");
  readonly saveSnapshot: LabOperations["saveSnapshot"] = async (name) => this.#operation("saveSnapshot")(name);
  readonly listSnapshots: LabOperations["listSnapshots"] = async () => this.#operation("listSnapshots")();
  readonly deleteSnapshot: LabOperations["deleteSnapshot"] = async (name) => this.#operation("deleteSnapshot")(name);
  readonly flows: LabOperations["flows"] = async () => this.#operation("flows")();
  readonly readJournal: LabOperations["readJournal"] = async (name, cursor) => this.#operation("readJournal")(name, cursor);
  readonly readMetrics: LabOperations["readMetrics"] = async (name) => this.#operation("readMetrics")(name);
  readonly openServiceProxy: LabOperations["openServiceProxy"] = async () => this.#operation("openServiceProxy")();

  close(): void {
    this.#objects.close();
    this.#keeper.close();
  }

  /** With the hits that were last counted. */
  async #activeFaults(): Promise<ActiveFault[]> {
    await this.#keeper.prune();
    return this.#keeper.faults;
  }

  #handlersIn(scope: TargetScope): ObjectFaultHandlers {
    const { faults, podFaults = {}, serviceAccountFaults = {} } = this.backend;
    return { lab: faults, pod: podFaults, "service account": serviceAccountFaults }[scope];
  }

  #supported(scope: TargetScope): FaultType[] {
    return faultTypes.filter((type) => this.#handlersIn(scope)[type] !== undefined);
  }

  async #targetsOf(type: FaultType): Promise<readonly string[]> {
    return (await this.backend.faults[type]?.targets()) ?? [];
  }

  #handlerOf<T extends FaultType>(type: T, target: string): ObjectFaultHandler<T> {
    const scope = scopeOf(target);
    if (!scopesOf(type).includes(scope)) {
      const forms = {
        lab: `a ${faultDescriptors[type].target}`,
        pod: "pod/[NAMESPACE/]NAME",
        "service account": "serviceaccount/[NAMESPACE/]NAME",
      };
      const expected = scopesOf(type).map((one) => forms[one]);
      throw new LabError("INVALID_ARGUMENT", `Invalid ${type} fault: target ${JSON.stringify(target)} must be ${expected.join(" or ")}`);
    }
    if (scope === "pod" && this.backend.podFaults === undefined)
      throw new LabError(
        "UNIMPLEMENTED",
        `The ${this.backend.name} backend does not support faults on pods. Use the namespaces or Compose backend.`,
      );
    return (
      this.#handlersIn(scope)[type] ?? this.#refuse(`the ${type} fault${scope === "lab" ? "" : ` on a ${scope}`}`, this.#supported(scope))
    );
  }

  async #clearWhere(matches: (fault: Fault) => boolean): Promise<Change[]> {
    return await this.#keeper.clear((await this.#activeFaults()).flatMap(({ id, fault }) => (matches(fault) ? [id] : [])));
  }

  /** With `peer`, only the faults that list it. */
  async #endOnPod(type: FaultType, given: string, peer?: string): Promise<Change> {
    const target = qualifyTarget(given);
    const hasPeer = (fault: Fault): boolean =>
      peer === undefined || ("from" in fault && fault.from.split(",").some((one) => qualifyTarget(one) === qualifyTarget(peer)));
    const change = (await this.#clearWhere((fault) => fault.type === type && fault.target === target && hasPeer(fault))).at(-1);
    if (change === undefined) throw new LabError("NOT_FOUND", `${target} has no such ${type} fault. \`lenj faults\` lists the faults.`);
    return change;
  }

  #operation<Name extends keyof LabOperations>(name: Name): LabOperations[Name] {
    const { operations } = this.backend;
    return (operations[name] as LabOperations[Name] | undefined) ?? this.#refuse(`the ${name} operation`, Object.keys(operations));
  }

  #refuse(what: string, supported: readonly string[]): never {
    throw new LabError(
      "UNIMPLEMENTED",
      `The ${this.backend.name} backend does not support ${what}. It supports ${supported.join(", ") || "none"}.`,
    );
  }

  /** An operation may end faults. */
  async #change(operate: () => Promise<Change>, code: EventCode = "repaired"): Promise<Change> {
    await this.#keeper.prune();
    const change = await this.#keeper.endingFaults(operate);
    return this.#record(code, change);
  }

  #record(code: EventCode, change: Change): Change {
    this.#events.add({ code, subject: change.subject, text: change.text });
    return change;
  }
}

function validate(given: Fault, durationMs: number | undefined): Fault {
  const checked = toFault(given);
  const fault = { ...checked, target: qualifyTarget(checked.target) };
  if (durationMs === undefined) return fault;
  if (!(durationMs > 0 && durationMs <= durationMsMax)) throw new Error("The duration of a fault must be above 0 and at most 576h");
  if (!isLasting(withDuration(fault)))
    throw new Error(`A ${fault.type === "kill" ? "deletion" : fault.type} ends by itself, so it cannot have a duration`);
  return withDuration(fault);
}

function checkTargets(fault: Fault, targets: readonly string[]): void {
  const hostFields = parametersOf(fault.type).flatMap(({ field, unit }) => (unit === "host" ? [field] : []));
  for (const [field, name] of Object.entries(fault))
    if ((field === "target" || hostFields.includes(field)) && !targets.includes(String(name))) {
      const { target, alsoTargets } = faultDescriptors[fault.type];
      const { message } = unknownName(target, String(name), targets);
      throw new LabError("NOT_FOUND", alsoTargets === "pod" && !String(name).includes("/") ? `${message}. A pod is pod/NAME.` : message);
    }
}
