// An object's YAML. It follows the cluster until the user types; from then on only Apply or Discard ends the edit.
import { useState } from "preact/hooks";
import { applyEdit } from "../../protocol/commands.js";
import { readYAML } from "../../protocol/reads.js";
import type { TabProps } from "../app/extensions.js";
import { useQuery, useSource, useSubmit } from "../app/hooks.js";
import { Notice } from "../ui/basics.js";
import { Loading } from "../ui/sources.js";
import { toast } from "../ui/toasts.js";
import { YamlEditor } from "../ui/yaml-editor.js";
import { draftOf, setDraft } from "./drafts.js";

export function YamlTab({ object, target }: TabProps) {
  const source = useSource();
  const live = useQuery(readYAML, target, object.metadata?.resourceVersion);
  const { isBusy, error, submit } = useSubmit();
  const [conflicts, setConflicts] = useState<readonly string[]>([]);
  // An update would move the caret, so the text stands still while the editor has the focus.
  const [frozen, setFrozen] = useState<string>();
  const draft = draftOf(target);
  const original = draft?.original ?? frozen ?? live.value;
  if (original === undefined) return <Loading />;

  const endEdit = async (): Promise<void> => {
    setDraft(target, undefined);
    setConflicts([]);
    setFrozen(undefined);
    live.reload();
  };
  const apply = async (): Promise<void> => {
    if (draft === undefined) return;
    const result = await source.command(applyEdit, { ...draft, overwrite: conflicts });
    if (result.conflicts.length > 0) return setConflicts(result.conflicts);
    toast(`${target.kind} ${target.name} updated`);
    if (draftOf(target) === draft) await endEdit();
  };
  return (
    <>
      <div class="contents" onFocusIn={() => setFrozen(original)} onFocusOut={() => setFrozen(undefined)}>
        <YamlEditor
          label={`YAML of ${target.name}`}
          value={draft?.edited ?? original}
          onInput={isBusy ? undefined : (edited) => setDraft(target, { original, edited })}
        />
      </div>
      <Notice tone="bad">{error}</Notice>
      {draft && conflicts.length > 0 && (
        <Notice tone="warn">
          Conflict: another client{" "}
          {conflicts.includes("metadata.uid") ? (
            "deleted and recreated the object"
          ) : (
            <>
              changed <code>{conflicts.join(", ")}</code>
            </>
          )}{" "}
          while you were editing. Nothing was applied. Overwrite that change, or discard yours.
        </Notice>
      )}
      <div class="row">
        <span class="muted grow">{draft ? "Edited, not applied" : "Type to edit"}</span>
        <button type="button" class="button" disabled={!draft || isBusy} onClick={() => submit(endEdit)}>
          Discard
        </button>
        <button type="button" class="button primary" disabled={!draft || isBusy} onClick={() => submit(apply)}>
          {conflicts.length > 0 ? "Overwrite" : "Apply"}
        </button>
      </div>
    </>
  );
}
