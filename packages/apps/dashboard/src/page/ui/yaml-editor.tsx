// A CodeMirror editor, with the problems of its text listed below it.
import { Compartment, EditorState } from "@codemirror/state";
import { EditorView, lineNumbers } from "@codemirror/view";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { highlightYAML } from "../editor/highlight.js";
import { keys } from "../editor/keys.js";
import { problemMarks, showProblems, startOfLine, useProblems } from "../editor/problems.js";

export interface YamlEditorProps {
  readonly label: string;
  readonly value: string;
  /** Without it, the text is read-only and is not checked. */
  readonly onInput?: ((text: string) => void) | undefined;
  /** The text is not YAML, so it is neither highlighted nor checked. */
  readonly isPlain?: boolean;
}

const hint = "Esc, then Tab leaves the editor";
const mode = new Compartment();

export function YamlEditor({ label, value, onInput, isPlain = false }: YamlEditorProps): JSX.Element {
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | undefined>(undefined);
  const latestOnInput = useRef(onInput);
  latestOnInput.current = onInput;
  const isReadOnly = onInput === undefined;
  const { problems, error } = useProblems(isPlain || isReadOnly ? undefined : value);
  const options = [
    EditorState.readOnly.of(isReadOnly),
    EditorView.contentAttributes.of({ "aria-label": label, "aria-description": hint, tabindex: "0" }),
    isPlain ? [] : highlightYAML,
  ];

  useLayoutEffect(() => {
    view.current = new EditorView({ parent: parent.current as HTMLElement });
    return () => view.current?.destroy();
  }, []);
  useLayoutEffect(() => {
    const editor = view.current as EditorView;
    if (mode.get(editor.state) && editor.state.toText(value).eq(editor.state.doc)) return;
    const scroll = mode.get(editor.state) ? editor.scrollSnapshot() : [];
    const report = EditorView.updateListener.of((update) => update.docChanged && latestOnInput.current?.(update.state.doc.toString()));
    // A text from outside starts a new undo history, so that Undo cannot take back another client's change.
    editor.setState(EditorState.create({ doc: value, extensions: [mode.of(options), keys, lineNumbers(), problemMarks, report] }));
    editor.dispatch({ effects: scroll });
  }, [value]);
  useLayoutEffect(() => view.current?.dispatch({ effects: mode.reconfigure(options) }), [label, isReadOnly, isPlain]);
  useLayoutEffect(() => view.current?.dispatch({ effects: showProblems.of(problems) }), [problems]);

  const goTo = (line: number): void => {
    view.current?.dispatch({ selection: { anchor: startOfLine(view.current.state, line) }, scrollIntoView: true });
    view.current?.focus();
  };
  return (
    <div class="yaml-editor">
      <div ref={parent} class="yaml-text" data-hint={isReadOnly ? undefined : hint} />
      <div class="yaml-problems" role="status">
        {error && <span class="muted">Cannot check the text: {error}</span>}
        {problems.map(({ line, message }) => (
          <button key={`${line} ${message}`} type="button" onClick={() => goTo(line)}>
            Line {line}: {message}
          </button>
        ))}
      </div>
    </div>
  );
}
