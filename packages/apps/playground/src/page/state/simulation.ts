// The page's end of the worker.
//
// Owns: the worker, and a copy of its last report. The copy outlives the worker, so a stuck one can be replaced without losing an action.
import { DataSource } from "@lenj/dashboard/protocol/source";
import { batch, computed, effect, type ReadonlySignal, signal } from "@preact/signals";
import type { Timeline } from "../../replay/checkpoints.js";
import type { Checkpoint } from "../../replay/player.js";
import { type Input, type Recording, type Target, type TerminalId, terminalIds } from "../../replay/recording.js";
import type { PageMessage, Report, Start, WorkerMessage } from "../../worker/messages.js";
import { readCheckpoint, writeLatestCheckpoint, writeRestartCheckpoint } from "./checkpoint-store.js";

/** From boot.ts. */
declare function takeWorker(): Worker;

/** The page tells the user of a longer silence of the worker. It cannot know whether the worker is slow or stuck. */
const silentSecondsMax = 8;
/** The clock stops for an absent user, because a rewind or a link must simulate all of that time again. */
const idleSecondsMax = 600;
const shownStepsMax = 100;

/** A terminal replaces the functions when it opens. Until then, its output collects in `early`. */
interface Screen {
  early: string;
  write(text: string): void;
  reset(): void;
}

function createScreen(): Screen {
  const screen: Screen = { early: "", write: (text) => (screen.early += text), reset: () => (screen.early = "") };
  return screen;
}

export const source = new DataSource();
export const started = signal<Start>({ recording: { seed: 1, actions: [] }, allowsCode: false });
export const isPaused = signal(false);
export const speed = signal(1);
/** The worker has not reached its first target yet. */
export const isLoading = signal(true);
export const failure = signal<string | undefined>(undefined);
/** The latest single steps. */
export const stepLog = signal<readonly { readonly steps: number; readonly timeMs: number; readonly event: string }[]>([]);
/** Whether this worker has added a restart to the timeline. */
export const hasNewRestart = signal(false);
export const screens: Readonly<Record<TerminalId, Screen>> = { 1: createScreen(), 2: createScreen() };

const report = signal<Partial<Report>>({});
const idleSeconds = signal(0);
const isHidden = signal(document.hidden);
const effectiveSpeed = computed(() => (isPaused.value || isHidden.value || idleSeconds.value > idleSecondsMax ? 0 : speed.value));
const fields = new Map<keyof Report, ReadonlySignal>();
let worker: Worker | undefined;
/** All that were sent to this worker. */
let inputs: Input[] = [];
/** The checkpoint at the timeline's end that this worker was given, until its first report shows whether it has used it. */
let offered: Checkpoint | undefined;
let startLesson = (_: readonly Input[]): void => {};
/** Since the last report. Undefined before the first. */
const silentSeconds = signal<number | undefined>(undefined);

/** For how long the worker has been busy with one event or action, or 0 if that is not worth a mention. */
export const busySeconds = computed(() => ((silentSeconds.value ?? 0) > silentSecondsMax ? silentSeconds.value : 0));

/** `listener` must start a new cluster, and give it the inputs. */
export function onLessonStart(listener: typeof startLesson): void {
  startLesson = listener;
}

/** A field of the last report. A component that reads it renders again only if that field changes. */
export function reported<Key extends keyof Report>(key: Key): Report[Key] | undefined {
  if (!fields.has(key))
    fields.set(
      key,
      computed(() => report.value[key]),
    );
  return fields.get(key)?.value as Report[Key] | undefined;
}

export const isInPast = computed(
  () => (reported("position")?.timeMs ?? 0) < (reported("end")?.timeMs ?? 0) || reported("applied") !== reported("actions")?.length,
);

/** The single step at which the session stands. */
export const currentStep = computed(() => (stepLog.value[0]?.steps === reported("position")?.steps ? stepLog.value[0] : undefined));

export function currentRecording(): Recording {
  const { actions = [], end } = report.peek();
  return { ...started.peek().recording, actions, end };
}

/** Where the session is, or where its replay leads. */
export function currentTarget(): Target | undefined {
  const { position: { timeMs = 0, steps = 0 } = {}, applied = 0 } = report.peek();
  return isLoading.peek() ? started.peek().target : { timeMs, steps, applied };
}

/** With `mayRestart`, a long session continues from its latest checkpoint. Otherwise it is reproduced exactly. */
export function start(next: Start, { mayRestart = false } = {}): void {
  worker?.terminate();
  const own = takeWorker();
  worker = own;
  inputs = [];
  own.addEventListener("message", ({ data }: MessageEvent<WorkerMessage>) => own === worker && onMessage(data));
  own.addEventListener(
    "error",
    ({ message }) => (failure.value = `The simulation failed: ${message ?? "the browser did not start its worker"}`),
  );
  offered = undefined;
  // The worker holds other messages back until this one arrives.
  void readCheckpoint(next, mayRestart).then((checkpoint) => {
    if (own !== worker) return;
    if (checkpoint?.applied === next.recording.actions.length) offered = checkpoint;
    send({ type: "start", ...next, checkpoint });
  });
  send({ type: "speed", speed: effectiveSpeed.peek() });
  batch(() => {
    const { actions, end } = next.recording;
    const { end: _, ...kept } = report.value;
    report.value = { ...kept, actions, ...(end && { end }), isTraceEqual: undefined, refusedCode: undefined, progress: 0 };
    started.value = next;
    isLoading.value = true;
    silentSeconds.value = undefined;
    failure.value = undefined;
    stepLog.value = [];
    hasNewRestart.value = false;
  });
  connectSession();
}

function connectSession(): void {
  for (const id of terminalIds) screens[id].reset();
  source.connect((request) => send({ type: "request", request }));
}

const currentTimeline = (): Timeline => ({ recording: currentRecording(), allowsCode: started.peek().allowsCode });

export function act(input: Input): void {
  inputs.push(input);
  send({ type: "input", input });
}

export function step(): void {
  isPaused.value = true;
  send({ type: "step" });
}

/** Going back replays the session from its start or from a restart, and pauses. */
export function seek(target: Target): void {
  const { timeMs = 0, steps = 0 } = report.value.position ?? {};
  const { applied = 0 } = report.value;
  const isAhead = target.timeMs >= timeMs && (target.steps ?? steps) >= steps && (target.applied ?? applied) >= applied;
  if (isAhead && !isLoading.value && failure.value === undefined && !busySeconds.value) send({ type: "seek", target });
  else {
    isPaused.value = true;
    start({ ...started.value, recording: currentRecording(), target });
  }
}

export function seekBeforeAction(index: number): void {
  const { timeMs = 0, steps = 0 } = report.value.actions?.[index] ?? {};
  isPaused.value = true;
  seek({ timeMs, steps, applied: Math.max(0, index) });
}

export function stopSeeking(): void {
  isPaused.value = true;
  send({ type: "seek" });
}

function send(message: PageMessage): void {
  worker?.postMessage(message);
}

function onMessage(message: WorkerMessage): void {
  if (message.type === "reply") source.receive(message.reply);
  else if (message.type === "failure") failure.value = `The simulation failed: ${message.message}`;
  else if (message.type === "step") stepLog.value = [message, ...stepLog.value].slice(0, shownStepsMax);
  else if (message.type === "lesson") startLesson([{ type: "script", text: message.script }, ...inputs.slice(message.handledCount + 1)]);
  else if (message.type === "checkpoint") writeLatestCheckpoint(currentTimeline(), message.checkpoint);
  else if (message.type === "restarted") {
    writeRestartCheckpoint(currentTimeline(), message.checkpoint);
    connectSession();
  } else onReport(message);
}

function onReport({ changes, outputs }: WorkerMessage & { type: "report" }): void {
  silentSeconds.value = 0;
  if (changes.originMs !== undefined) performance.mark("nodes-ready");
  batch(() => {
    report.value = { ...report.value, ...changes };
    failure.value = undefined;
    if (report.value.progress === undefined && isLoading.value) {
      isLoading.value = false;
      performance.mark("session-loaded");
    }
  });
  for (const id of terminalIds) if (outputs[id] !== "") screens[id].write(outputs[id]);
  if (offered !== undefined && (changes.actions?.length ?? 0) > offered.applied) {
    writeRestartCheckpoint(currentTimeline(), offered);
    hasNewRestart.value = true;
  }
  offered = undefined;
}

effect(() => send({ type: "speed", speed: effectiveSpeed.value }));
document.addEventListener("visibilitychange", () => (isHidden.value = document.hidden));
for (const type of ["keydown", "pointermove", "pointerdown", "wheel", "focusin"])
  addEventListener(type, () => (idleSeconds.value = 0), { capture: true, passive: true });
// Ticks are counted instead of time, which also passes while the computer sleeps.
setInterval(() => {
  idleSeconds.value++;
  if (!document.hidden && silentSeconds.value !== undefined) silentSeconds.value++;
}, 1_000);
