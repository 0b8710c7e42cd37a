// Which panes are open, and the requests that open them.
import { resolvePath } from "@lenj/shell/files";
import { signal } from "@preact/signals";
import type { TerminalId } from "../../replay/recording.js";
import { home, type Texts } from "../../session/home.js";
import { act, reported } from "./simulation.js";
import { storedSetting } from "./storage.js";

export const isNarrow = (): boolean => matchMedia("(width < 900px)").matches;
export const isCourseOpen = storedSetting("course-open", true);
export const isDockOpen = signal(!isNarrow());
export const dockTab = signal("terminal");
/** Whether the second terminal is shown. */
export const isSplit = storedSetting("split", false);
/** The terminal that last had the focus. */
export const focusedTerminal = signal<TerminalId>(1);
export const dialog = signal<"share" | "new" | "saved" | "manual" | "licences" | undefined>(undefined);
export const editedPath = storedSetting("edited-path", `${home}/examples/deployment.yaml`);
/** Unsaved texts. They belong to the session. */
export const drafts = signal<Texts>({});

/** Relative to the terminal's directory. */
export const pathOf = (name: string): string => resolvePath(reported("cwd") ?? home, name.replace(/^~\//, `${home}/`));

export function showDock(tab: string): void {
  dockTab.value = tab;
  isDockOpen.value = true;
}

export function runScript(text: string): void {
  showDock("terminal");
  act({ type: "script", text });
}

export function editFile(path: string): void {
  editedPath.value = path;
  showDock("editor");
  requestAnimationFrame(() => document.querySelector<HTMLElement>(".file-editor [role=textbox]")?.focus({ preventScroll: true }));
}

export function focusTerminal(): void {
  showDock("terminal");
  requestAnimationFrame(() => document.querySelector<HTMLElement>(`[data-terminal="${focusedTerminal.value}"] textarea`)?.focus());
}

export function toggleSplit(): void {
  isSplit.value = !isSplit.value;
  focusedTerminal.value = isSplit.value ? 2 : 1;
  focusTerminal();
}
