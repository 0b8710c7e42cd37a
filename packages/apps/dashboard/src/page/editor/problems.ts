// Requests the problems of the editor's text, and marks their lines.
import { type EditorState, type Extension, StateEffect, StateField } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView } from "@codemirror/view";
import { messageOf } from "@lenj/base";
import { useEffect, useState } from "preact/hooks";
import { checkYAML, type Problem } from "../../protocol/reads.js";
import { useCluster } from "../app/hooks.js";

/** The text is checked when the user has stopped typing for this long. */
const idleMs = 400;

interface Checked {
  readonly problems: readonly Problem[];
  /** Why the text could not be checked. */
  readonly error?: string;
}

/** Keeps the previous result until the next one arrives. An undefined text has no problems. */
export function useProblems(text: string | undefined): Checked {
  const { source, kinds } = useCluster();
  const [checked, setChecked] = useState<Checked>({ problems: [] });
  useEffect(() => {
    if (text === undefined) return setChecked({ problems: [] });
    let isCurrent = true;
    const check = (): Promise<unknown> =>
      source
        .query(checkYAML, { text })
        .then(
          (problems): Checked => ({ problems }),
          (error: unknown) => ({ problems: [], error: messageOf(error) }),
        )
        .then((result) => isCurrent && setChecked(result));
    const timer = setTimeout(() => void check(), idleMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
    // A new CRD makes an unknown kind known.
  }, [text, kinds.value]);
  return checked;
}

export const showProblems = StateEffect.define<readonly Problem[]>();

/** The text may have become shorter since it was checked. */
export const startOfLine = ({ doc }: EditorState, line: number): number => doc.line(Math.min(line, doc.lines)).from;

export const problemMarks: Extension = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { effects, changes, state }) {
    const problems = effects.find((effect) => effect.is(showProblems))?.value as readonly Problem[] | undefined;
    if (problems === undefined) return marks.map(changes);
    return Decoration.set(
      problems.map(({ line, message }) =>
        Decoration.line({ class: "yaml-problem", attributes: { title: message } }).range(startOfLine(state, line)),
      ),
    );
  },
  provide: (field) => EditorView.decorations.from(field),
});
