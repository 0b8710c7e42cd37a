// Edits that have not been applied. They outlive their editor, and the browser warns before it unloads a page that has one.
import { signal } from "@preact/signals";
import { formatRef, type ObjectRef } from "../../model/object-ref.js";
import type { Edit } from "../../protocol/commands.js";

const drafts = signal<Readonly<Record<string, Edit | undefined>>>({});

/** The text of the Create dialog. */
export const newManifest = signal<string>();
/** Where the Create dialog puts an object without a namespace while the page shows all namespaces. */
export const defaultNamespace = signal("default");

export const draftOf = (target: ObjectRef): Edit | undefined => drafts.value[formatRef(target)];
export const hasDraft = (target: ObjectRef): boolean => draftOf(target) !== undefined;

export function setDraft(target: ObjectRef, edit: Edit | undefined): void {
  drafts.value = { ...drafts.value, [formatRef(target)]: edit?.edited === edit?.original ? undefined : edit };
}

addEventListener("beforeunload", (event) => {
  if (newManifest.value || Object.values(drafts.value).some(Boolean)) event.preventDefault();
});
