// The course as the page knows it. The student's progress is kept apart from the cluster, so it outlives the cluster.
import type { Unit } from "@lenj/course/unit";
import { navigate } from "@lenj/dashboard/page/app/router";
import { defaultNamespace } from "@lenj/dashboard/page/detail/drafts";
import { effect, signal } from "@preact/signals";
import type { PageContent } from "../../session/home.js";
import { isCourseOpen } from "../state/layout.js";
import { isShared } from "../state/sessions.js";
import { isLoading, reported, started } from "../state/simulation.js";
import { load, store, storedSignal } from "../state/storage.js";

const embedded = document.getElementById("course")?.textContent ?? "";
const { files, diagrams } = JSON.parse(embedded) as PageContent;

export const course = { units: files.map(({ unit }) => unit), diagrams };
/** Whether a lesson lists a file with exactly this text. */
export const isCourseFile = (text: string): boolean => embedded.includes(JSON.stringify(text).replaceAll("<", "\\u003c"));
/** The path of the unit that the pane shows. Empty for the list. */
export const shownPath = signal(String(load("localStorage", "shown-path") ?? ""));
/** The index of the open step, by the unit's path. */
export const shownSteps = storedSignal<Readonly<Record<string, number>>>("shown-steps", {});
/** Task numbers by the unit's path. */
const solved = storedSignal<Readonly<Record<string, readonly number[]>>>("solved", {});

export function progressOf({ path, tasks }: Unit): { readonly done: number; readonly total: number } {
  const possible = tasks.filter(({ isLabOnly }) => !isLabOnly);
  return { done: possible.filter(({ number }) => solved.value[path]?.includes(number)).length, total: possible.length };
}

// A shared session does not replace the lesson that the user has open.
effect(() => void (isShared.value || store("localStorage", "shown-path", shownPath.value)));

effect(() => void (defaultNamespace.value = reported("unit")?.namespace ?? "default"));

let startedPath: string | undefined;
let hasLoaded = false;
effect(() => {
  const path = reported("unit")?.path;
  if (isLoading.value) return;
  // A reload starts the unit again, but the user may have been reading another one.
  const isNew = path !== startedPath && (hasLoaded || isShared.peek());
  [startedPath, hasLoaded] = [path, true];
  if (!isNew || path === undefined) return;
  shownPath.value = path;
  if (isShared.peek()) isCourseOpen.value = true;
  // The objects of the previous unit are gone.
  else navigate({ params: { object: undefined } }, { replace: true });
});

let lastPassed: readonly number[] = [];
effect(() => {
  const [path, passed = []] = [reported("unit")?.path, reported("passed")];
  const added = passed.filter((number) => !lastPassed.includes(number));
  lastPassed = passed;
  // What the author of a link has solved is not the user's work.
  const isReplayed = isShared.value && reported("actions")?.at(-1)?.steps === started.value.recording.actions.at(-1)?.steps;
  if (path !== undefined && added.length > 0 && !isReplayed)
    solved.value = { ...solved.peek(), [path]: [...new Set([...(solved.peek()[path] ?? []), ...added])] };
});
