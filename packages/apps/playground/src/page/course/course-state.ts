// The course as the page knows it. Solved exercises are kept apart from the cluster, so they outlive it.
import type { Unit } from "@lenj/course/unit";
import { effect, signal } from "@preact/signals";
import type { PageContent } from "../../session/home.js";
import { isCourseOpen } from "../state/layout.js";
import { isShared } from "../state/sessions.js";
import { isLoading, reported, started } from "../state/simulation.js";
import { storedSignal } from "../state/storage.js";

const embedded = document.getElementById("course")?.textContent ?? "";

export const course = JSON.parse(embedded) as PageContent;
/** Whether a lesson lists a file with exactly this text. */
export const isCourseFile = (text: string): boolean => embedded.includes(JSON.stringify(text).replaceAll("<", "\\u003c"));
/** The path of the unit that the pane shows. Empty for the list. */
export const shownPath = signal("");
/** Task numbers by the unit's path. */
const solved = storedSignal<Readonly<Record<string, readonly number[]>>>("solved", {});

export function progressOf({ path, tasks }: Unit): { readonly done: number; readonly total: number } {
  const possible = tasks.filter(({ isLabOnly }) => !isLabOnly);
  return { done: possible.filter(({ number }) => solved.value[path]?.includes(number)).length, total: possible.length };
}

let startedPath: string | undefined;
effect(() => {
  const path = reported("unit")?.path;
  if (isLoading.value || path === startedPath) return;
  startedPath = path;
  if (path === undefined) return;
  shownPath.value = path;
  if (isShared.peek()) isCourseOpen.value = true;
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
