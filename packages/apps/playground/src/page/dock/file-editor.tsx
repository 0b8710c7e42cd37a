// Edits the terminal's files. Text stays a draft in the page until it is saved, which is an action.
import { YamlEditor } from "@lenj/dashboard/page/ui/yaml-editor";
import { effect, untracked } from "@preact/signals";
import { quote, shortenPath } from "../../session/home.js";
import { drafts, editedPath, editFile, focusTerminal, pathOf, runScript } from "../state/layout.js";
import { act, isLoading, reported } from "../state/simulation.js";

let seenRequestId: number | undefined;
let wasLoading = true;

// `edit FILE` opens the editor, unless it was only replayed.
effect(() => {
  const request = reported("editRequest");
  if (request !== undefined && !isLoading.value && (wasLoading ? request.isAwaited : request.id !== seenRequestId))
    untracked(() => {
      // An earlier session may have edited another object under this path.
      if (request.isAwaited && !wasLoading) discard(request.path);
      editFile(request.path);
    });
  seenRequestId = request?.id;
  wasLoading = isLoading.value;
});

// A draft ends once the file has its text, but not for a text that it had only earlier in the timeline.
effect(() => {
  if (isLoading.value || reported("applied") !== reported("actions")?.length) return;
  const files = reported("files") ?? {};
  for (const [path, text] of Object.entries(drafts.value)) if (files[path] === text) discard(path);
});

function discard(path: string): void {
  const { [path]: _, ...others } = drafts.value;
  drafts.value = others;
}

export function FileEditor() {
  const [path, files = {}, request] = [editedPath.value, reported("files"), reported("editRequest")];
  const text = drafts.value[path] ?? files[path] ?? "";
  const isAwaited = request?.isAwaited && request.path === path;
  const isYAML = /\.(ya?ml|json)$/.test(path);
  const isChanged = text !== files[path];
  const save = (): void => {
    if (isChanged || isAwaited) act({ type: "save", path, text });
    if (isAwaited) finish();
  };
  const finish = (): void => {
    discard(path);
    focusTerminal();
  };
  const cancel = (): void => {
    act({ type: "interrupt" });
    finish();
  };
  const apply = (): void => {
    save();
    runScript(`kubectl apply -f ${quote(path.startsWith(`${pathOf("")}/`) ? path.slice(pathOf("").length + 1) : path)}`);
  };
  const create = (): void => {
    const name = prompt("Name of the new file", "app.yaml");
    if (name) editFile(pathOf(name));
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    save();
  };
  return (
    <form class="file-editor" onKeyDown={onKeyDown}>
      <div class="row">
        <select class="grow" aria-label="File" value={path} onChange={({ currentTarget }) => (editedPath.value = currentTarget.value)}>
          {Object.keys({ ...files, ...drafts.value, [path]: "" })
            .sort()
            .map((one) => (
              <option key={one} value={one}>
                {shortenPath(one)}
                {one in drafts.value && " (unsaved)"}
              </option>
            ))}
        </select>
        {isAwaited ? (
          <button type="button" class="button" onClick={cancel}>
            Cancel
          </button>
        ) : (
          <button type="button" class="button" onClick={create}>
            New
          </button>
        )}
        {!isAwaited && path in drafts.value && (
          <button type="button" class="button" onClick={() => discard(path)}>
            Revert
          </button>
        )}
        <button type="button" class="button" title="Ctrl-S" disabled={!isChanged && !isAwaited} onClick={save}>
          Save
        </button>
        {!isAwaited && isYAML && (
          <button type="button" class="button primary" title="Save, and run kubectl apply" onClick={apply}>
            Apply
          </button>
        )}
      </div>
      <YamlEditor
        key={path}
        label="Text of the file"
        value={text}
        isPlain={!isYAML}
        onInput={(next) => (drafts.value = { ...drafts.value, [path]: next })}
      />
    </form>
  );
}
