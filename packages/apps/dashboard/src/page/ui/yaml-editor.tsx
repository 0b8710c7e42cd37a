// A text area over a highlighted copy of its text, with line numbers. Selection, undo and Tab are the browser's own.
import { useMemo } from "preact/hooks";

/** Longer texts are not highlighted. */
const highlightedLinesMax = 3_000;

/** Read-only without `onInput`. */
export function YamlEditor({ label, value, onInput }: { label: string; value: string; onInput?: ((text: string) => void) | undefined }) {
  const [numbers, highlighted] = useMemo(() => {
    const lines = value.split("\n");
    return [lines.map((_, index) => index + 1).join("\n"), lines.length > highlightedLinesMax ? `${value}\n` : lines.map(highlight)];
  }, [value]);
  return (
    <div class="yaml-editor">
      <pre class="line-numbers" aria-hidden="true">
        {numbers}
      </pre>
      <div class="yaml-text">
        <pre aria-hidden="true">{highlighted}</pre>
        <textarea
          aria-label={label}
          value={value}
          readOnly={onInput === undefined}
          wrap="off"
          spellcheck={false}
          autocapitalize="off"
          autocomplete="off"
          onInput={({ currentTarget }) => onInput?.(currentTarget.value)}
          onKeyDown={onInput && keepIndentation}
        />
      </div>
    </div>
  );
}

function highlight(line: string) {
  const [, indent, key, rest = ""] = /^( *(?:- +)*)([^\s#]+:(?= |$))?(.*)$/s.exec(line) ?? [];
  const type = /^ *#/.test(rest) ? "muted" : /^ *(-?[\d.]+|true|false|null)$/.test(rest) ? "yaml-literal" : undefined;
  return (
    <>
      {indent}
      {key && <span class="yaml-key">{key}</span>}
      {type ? <span class={type}>{rest}</span> : rest}
      {"\n"}
    </>
  );
}

function keepIndentation(event: KeyboardEvent): void {
  if (event.key !== "Enter" || event.isComposing || event.ctrlKey || event.metaKey) return;
  const { value, selectionStart } = event.target as HTMLTextAreaElement;
  const line = value.slice(0, selectionStart).split("\n").at(-1) ?? "";
  // No other way to insert text keeps the undo history.
  if (document.execCommand("insertText", false, `\n${/^ */.exec(line)?.[0]}`)) event.preventDefault();
}
