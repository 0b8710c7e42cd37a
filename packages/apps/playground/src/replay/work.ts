// Decides where a tab saves its session, so that it replaces nothing that was saved.
//
// W1. A saved timeline only grows. One that branches, in this tab or another, is saved beside it.
import type { Texts } from "../session/home.js";
import { type Recording, userActions } from "./recording.js";

/** What the user has made. Time that has merely passed is no work, and neither is a reload. */
export interface Work {
  readonly recording: Recording;
  /** The editor's unsaved texts. */
  readonly drafts: Texts;
}

const includes = (all: Texts = {}, part: Texts = {}): boolean => Object.entries(part).every(([path, text]) => all[path] === text);

export function containsWork(all: Work, part: Work): boolean {
  const { seed, files } = part.recording;
  const actions = userActions(part.recording.actions);
  return (
    all.recording.seed === seed &&
    includes(all.recording.files, files) &&
    includes(all.drafts, part.drafts) &&
    JSON.stringify(all.recording.actions.slice(0, actions.length)) === JSON.stringify(actions)
  );
}

export const isSameWork = (a: Work, b: Work): boolean => containsWork(a, b) && containsWork(b, a);

/** `base` is the tab's work at its previous save. "copy" saves under a new ID. */
export function planSave(own: Work, base: Work, stored: Work | undefined): "replace" | "skip" | "copy" {
  if (stored === undefined || containsWork(own, stored)) return "replace";
  // Only the tab's own drafts may be overwritten.
  if (containsWork(base, stored) && containsWork(own, { ...stored, drafts: {} })) return "replace";
  return containsWork(stored, own) ? "skip" : "copy";
}
