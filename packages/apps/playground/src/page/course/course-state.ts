// The course as the page knows it. The student's progress is kept apart from the cluster, so it outlives the cluster.
import type { Unit } from "@lenj/course/unit";
import { navigate } from "@lenj/dashboard/page/app/router";
import { defaultNamespace } from "@lenj/dashboard/page/detail/drafts";
import { effect, signal } from "@preact/signals";
import { userActions } from "../../replay/recording.js";
import type { PageContent } from "../../session/home.js";
import { isCourseOpen } from "../state/layout.js";
import { isShared } from "../state/sessions.js";
import { isLoading, reported, started } from "../state/simulation.js";
import { type Area, load, onStored, store, storedSetting, storeWork } from "../state/storage.js";

const { files, diagrams, manual } = JSON.parse(document.getElementById("course")?.textContent ?? "") as PageContent;

export const course = { units: files.map(({ unit }) => unit), diagrams, manual };
/** The path of the unit that the pane shows. Empty for the list. A shared session does not replace the lesson that the user has open. */
export const shownPath = storedSetting("shown-path", "", () => !isShared.peek());
/** The index of the open step, by the unit's path. */
export const shownSteps = signal({ ...read<number>("localStorage", "shown-steps"), ...read<number>("sessionStorage", "shown-steps") });
/** Task numbers by the unit's path. */
const solved = signal(read<readonly number[]>("localStorage", "solved"));

function read<T>(area: Area, key: string): Readonly<Record<string, T>> {
  return { ...(load(area, key) as Record<string, T>) };
}

export function showStep(path: string, index: number): void {
  shownSteps.value = { ...shownSteps.value, [path]: index };
  for (const area of ["localStorage", "sessionStorage"] as const)
    store(area, "shown-steps", { ...read(area, "shown-steps"), [path]: index });
}

/** Progress only grows. If two tabs write at once, each then adds its own to the other's. */
function addSolved(added: typeof solved.value): void {
  const stored = read<readonly number[]>("localStorage", "solved");
  const all = { ...stored };
  for (const [path, numbers] of [...Object.entries(solved.peek()), ...Object.entries(added)])
    all[path] = [...new Set([...(all[path] ?? []), ...numbers])];
  solved.value = all;
  if (JSON.stringify(all) !== JSON.stringify(stored)) storeWork("solved", all);
}

onStored((key) => key === "solved" && addSolved({}));

export function progressOf({ path, tasks }: Unit): { readonly done: number; readonly total: number } {
  const possible = tasks.filter(({ isLabOnly }) => !isLabOnly);
  return { done: possible.filter(({ number }) => solved.value[path]?.includes(number)).length, total: possible.length };
}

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
  const isReplayed =
    isShared.value && userActions(reported("actions") ?? []).at(-1)?.steps === userActions(started.value.recording.actions).at(-1)?.steps;
  if (path !== undefined && added.length > 0 && !isReplayed) addSolved({ [path]: added });
});
