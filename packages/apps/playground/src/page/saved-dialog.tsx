// Lists the sessions in the browser's storage.
import { Badge, Empty } from "@lenj/dashboard/page/ui/basics";
import { Dialog } from "@lenj/dashboard/page/ui/dialog";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { describeInput, userActions } from "../replay/recording.js";
import { deleteSession, listSessions, type Saved } from "./state/saved-sessions.js";
import { currentId, openSaved } from "./state/sessions.js";

export function SavedDialog({ onClose }: { onClose: () => void }): JSX.Element {
  const [sessions, setSessions] = useState(listSessions);
  const open = (id: string): void => {
    openSaved(id);
    onClose();
  };
  const discard = (id: string): void => {
    if (!confirm("Delete this cluster, with its timeline and its files?")) return;
    deleteSession(id);
    setSessions(listSessions());
  };
  return (
    <Dialog title="Saved clusters" onClose={onClose}>
      <p>This browser keeps the clusters of all your tabs and lessons. Each has its own timeline and files.</p>
      {sessions.length === 0 && <Empty title="Nothing is saved yet">A cluster is saved with your first action.</Empty>}
      <ul class="saved">
        {sessions.map((saved) => (
          <li key={saved.id} class="row">
            <Summary {...saved} />
            {saved.id === currentId() ? (
              <Badge tone="good">In this tab</Badge>
            ) : (
              <>
                <button type="button" class="button" onClick={() => open(saved.id)}>
                  Open
                </button>
                <button type="button" class="button" onClick={() => discard(saved.id)}>
                  Delete
                </button>
              </>
            )}
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

function Summary({ title = "No lesson", isShared, changedAtMs, recording, drafts = {} }: Saved): JSX.Element {
  const last = userActions(recording?.actions ?? [])
    .map(({ input }) => describeInput(input))
    .findLast(Boolean);
  const facts = [
    changedAtMs && new Date(changedAtMs).toLocaleString(),
    isShared && "from a link",
    Object.keys(drafts).length > 0 && "has unsaved edits",
    last,
  ];
  return (
    <span class="grow">
      <strong>{title}</strong>
      <small>{facts.filter(Boolean).join(" · ")}</small>
    </span>
  );
}
