// Chooses the session that the page shows, and saves it.
//
// S1. A tab keeps its session across reloads. A new tab continues the user's own session.
// S2. A session from a link stays in its tab: it never replaces the user's own. It runs no JavaScript until the user allows that.
import { messageOf } from "@lenj/base";
import { navigate, route } from "@lenj/dashboard/page/app/router";
import { effect, signal, untracked } from "@preact/signals";
import { decodeLink } from "../../replay/link.js";
import { readRecording } from "../../replay/recording.js";
import type { Start } from "../../worker/messages.js";
import { act, currentRecording, isLoading, isPaused, reported, start, started } from "./simulation.js";
import { load, store } from "./storage.js";

interface Saved extends Start {
  readonly isShared: boolean;
  readonly isPaused: boolean;
}

const key = "session-1";

export const isShared = signal(false);
export const problem = signal("");
let hasWarnedOfStorage = false;

export async function openSession(): Promise<void> {
  if (!(await openLink())) resume(load("sessionStorage", key) ?? load("localStorage", key));
  addEventListener("hashchange", () => void openLink());
  addEventListener("pagehide", () => save());
  document.addEventListener("visibilitychange", () => save());
  effect(() => {
    if (reported("actions") !== started.value.recording.actions && !isLoading.value) untracked(() => save(true));
  });
}

export function leaveSharedSession(): void {
  resume(load("localStorage", key));
}

export function allowCode(): void {
  const recording = currentRecording();
  start({ recording, allowsCode: true, target: recording.end });
}

export function startNewCluster(seed: number, keepsFiles: boolean): void {
  const files = reported("files") ?? {};
  const kept = keepsFiles ? (reported("changedFiles") ?? []) : [];
  isPaused.value = false;
  start({ recording: { seed, actions: [] }, allowsCode: started.value.allowsCode });
  for (const path of kept) act({ type: "save", path, text: files[path] ?? "" });
}

async function openLink(): Promise<boolean> {
  const link = route.value.params["replay"];
  if (link === undefined) return false;
  navigate({ params: { replay: undefined } }, { replace: true });
  try {
    const recording = await decodeLink(link);
    save();
    problem.value = "";
    resume({ recording, target: recording.end, allowsCode: false, isShared: true, isPaused: true } satisfies Saved);
    return true;
  } catch (error) {
    problem.value = messageOf(error);
    return false;
  }
}

function resume(found: unknown): void {
  let saved: Saved = { recording: { seed: 1, actions: [] }, allowsCode: true, isShared: false, isPaused: false };
  try {
    if (found !== undefined) saved = { ...(found as Saved), recording: readRecording((found as Saved).recording) };
  } catch (error) {
    problem.value = `Cannot restore your last session: ${messageOf(error)}. This is a new cluster.`;
  }
  isShared.value = saved.isShared;
  isPaused.value = saved.isPaused;
  // Time without any action is not worth a replay.
  start(
    saved.isShared || saved.recording.actions.length > 0 ? saved : { recording: { ...saved.recording, end: undefined }, allowsCode: true },
  );
}

/** Unless its actions changed, a tab does not overwrite what another tab has saved. */
function save(hasChanged = false): void {
  const recording = currentRecording();
  if (recording.end === undefined) return;
  const { allowsCode, target } = started.value;
  const saved: Saved = {
    recording,
    allowsCode,
    target: isLoading.value ? target : { timeMs: 0, ...reported("position"), applied: reported("applied") ?? 0 },
    isShared: isShared.value,
    isPaused: isPaused.value,
  };
  const isLatest =
    hasChanged ||
    JSON.stringify((load("localStorage", key) as Partial<Saved> | undefined)?.recording?.actions) === JSON.stringify(recording.actions);
  if ((store("sessionStorage", key, saved) && (isShared.value || !isLatest || store("localStorage", key, saved))) || hasWarnedOfStorage)
    return;
  hasWarnedOfStorage = true;
  problem.value = "Cannot save this session: the browser's storage is full or turned off. Use Share to keep your work in a link.";
}
