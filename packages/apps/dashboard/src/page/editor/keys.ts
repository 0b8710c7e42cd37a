// The editor's keys. The browser moves the caret, apart from the keys that reach beyond the rendered lines.
import {
  cursorDocEnd,
  cursorDocStart,
  history,
  historyKeymap,
  indentWithTab,
  insertNewlineKeepIndent,
  selectAll,
  selectDocEnd,
  selectDocStart,
} from "@codemirror/commands";
import type { Extension } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";

/** Any key other than Tab, or leaving the editor, ends it earlier. */
const tabLeavesMs = 60_000;

/** Esc counts as handled, so that it does not close a dialog. The focus stays, because `vi` users type on after Esc. */
function letTabLeave(view: EditorView): boolean {
  view.setTabFocusMode(tabLeavesMs);
  return !view.state.readOnly;
}

export const keys: Extension = [
  history(),
  keymap.of([
    ...historyKeymap,
    indentWithTab,
    { key: "Escape", run: letTabLeave },
    { key: "Enter", run: (view) => view.state.readOnly || insertNewlineKeepIndent(view) },
    { key: "Mod-a", run: selectAll },
    { key: "Mod-Home", mac: "Cmd-ArrowUp", run: cursorDocStart, shift: selectDocStart },
    { key: "Mod-End", mac: "Cmd-ArrowDown", run: cursorDocEnd, shift: selectDocEnd },
  ]),
  EditorView.domEventObservers({ blur: (_, view) => view.setTabFocusMode(false) }),
];
