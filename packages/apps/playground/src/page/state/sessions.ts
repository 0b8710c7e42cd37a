// Chooses the session that the page shows, and saves it.
//
// S1. A tab keeps its session across reloads. A new tab continues the user's latest session.
// S2. Only the user deletes a saved session. Two tabs that change the same session end up with one each, and so do two timelines.
// S3. A session from a link never replaces the user's own. It runs no JavaScript until the user allows that.
import { messageOf } from "@lenj/base";
import { navigate, route } from "@lenj/dashboard/page/app/router";
import { toast } from "@lenj/dashboard/page/ui/toasts";
import { batch, effect, signal, untracked } from "@preact/signals";
import { decodeLink } from "../../replay/link.js";
import { seedMax } from "../../replay/recording.js";
import { containsWork, isSameWork, planSave } from "../../replay/work.js";
import type { Texts } from "../../session/home.js";
import { drafts } from "./layout.js";
import {
  createId,
  earlierDrafts,
  keyOf,
  listSessions,
  readSession,
  readStoredSession,
  readTabSession,
  type Saved,
  writeSession,
  writeTabSession,
} from "./saved-sessions.js";
import {
  act,
  currentRecording,
  currentStep,
  currentTarget,
  isInPast,
  isLoading,
  isPaused,
  onLessonStart,
  reported,
  start,
  started,
} from "./simulation.js";
import { onStored } from "./storage.js";

export const isShared = signal(false);
export const problem = signal("");
/** As of the last save. */
let current: Saved | undefined;

export const currentId = (): string | undefined => current?.id;

export async function openSession(): Promise<void> {
  if (!(await openLink())) resume(() => readTabSession() ?? readLatest());
  addEventListener("hashchange", () => void openLink());
  addEventListener("pagehide", save);
  document.addEventListener("visibilitychange", save);
  onStored((key) => {
    const stored = current && key === keyOf(current.id) && readStoredSession(current.id);
    if (current && stored && !containsWork(stored, current)) save();
  });
  effect(() => {
    void [reported("actions"), reported("files"), reported("unit"), isLoading.value, drafts.value];
    untracked(save);
  });
  onLessonStart((inputs) => {
    // Another seed gives an incident other values.
    startNewCluster((started.value.recording.seed + 1) % (seedMax + 1), true);
    for (const input of inputs) act(input);
    toast("This is a new cluster, with your files. The previous one is under Saved.");
  });
}

export const leaveSharedSession = (): void => resume(readLatest);

export function openSaved(id: string): void {
  resume(() => {
    const saved = readSession(id);
    // It may have been left in the past, where its later work does not show.
    return saved && { ...saved, target: saved.recording.end ?? saved.target, changedAtMs: Date.now() };
  });
}

export function allowCode(): void {
  const recording = currentRecording();
  start({ recording, allowsCode: true, target: isInPast.value ? currentTarget() : recording.end });
}

export function startNewCluster(seed: number, keepsFiles: boolean): void {
  save();
  const files = keepsFiles ? (current?.files ?? changedFiles()) : {};
  resume(() => ({
    id: createId(),
    recording: { seed, files, actions: [] },
    files,
    drafts: keepsFiles ? drafts.value : {},
    changedAtMs: Date.now(),
    allowsCode: started.value.allowsCode,
    isShared: isShared.value,
    isPaused: false,
  }));
}

function changedFiles(): Texts {
  return Object.fromEntries((reported("changedFiles") ?? []).map((path) => [path, reported("files")?.[path] ?? ""]));
}

function readLatest(): Saved | undefined {
  const latest = listSessions().find(({ isShared }) => !isShared);
  return latest && readSession(latest.id);
}

async function openLink(): Promise<boolean> {
  const link = route.value.params["replay"];
  if (link === undefined) return false;
  navigate({ params: { replay: undefined } }, { replace: true });
  try {
    const { target, ...recording } = await decodeLink(link);
    problem.value = "";
    const flags = { allowsCode: false, isShared: true, isPaused: true, isUntouched: true };
    resume(() => ({ id: createId(), recording, target: target ?? recording.end, drafts: {}, ...flags }));
    return true;
  } catch (error) {
    problem.value = messageOf(error);
    return false;
  }
}

function resume(find: () => Saved | undefined): void {
  save();
  const flags = { allowsCode: true, isShared: false, isPaused: false, isUntouched: true };
  let saved: Saved = { id: createId(), recording: { seed: 1, actions: [] }, drafts: earlierDrafts(), ...flags };
  try {
    saved = find() ?? saved;
  } catch (error) {
    problem.value = `Cannot restore your session: ${messageOf(error)}. This is a new cluster.`;
  }
  const { recording, allowsCode, target } = saved;
  batch(() => {
    current = saved;
    isShared.value = saved.isShared;
    isPaused.value = saved.isPaused;
    drafts.value = saved.drafts;
    // Time without any action is not worth a replay.
    const isReplayed = saved.isShared || recording.actions.length > 0;
    if (isReplayed) start({ recording, allowsCode, target }, { mayRestart: !saved.isUntouched && !saved.isStepping });
    else start({ recording: { ...recording, end: undefined }, allowsCode });
  });
}

function save(): void {
  if (current === undefined) return;
  const base = current;
  const work = { recording: currentRecording(), drafts: drafts.value };
  const isAtEnd = !isLoading.value && reported("applied") === work.recording.actions.length;
  current = {
    ...base,
    ...work,
    ...(isAtEnd && { files: changedFiles(), title: reported("unit")?.title }),
    ...(!isSameWork(work, base) && { changedAtMs: Date.now(), isUntouched: false }),
    allowsCode: started.value.allowsCode,
    target: currentTarget(),
    isPaused: isPaused.value,
    ...(!isLoading.value && { isStepping: currentStep.value !== undefined }),
  };
  if (!current.isUntouched) {
    const plan = planSave(work, base, readStoredSession(base.id));
    if (plan === "copy") current = { ...current, id: createId() };
    if (plan !== "skip") writeSession(current);
  }
  writeTabSession(current);
}
