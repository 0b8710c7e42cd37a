// The dialogs that restart a workload and roll it back.
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { historyOf, type Rollout, rolloutArguments } from "../../model/rollout.js";
import type { Workload } from "../../model/workloads.js";
import { rollOut } from "../../protocol/commands.js";
import type { TabProps } from "../app/extensions.js";
import { useObjects, useSource } from "../app/hooks.js";
import { Age, Empty } from "../ui/basics.js";
import { Dialog } from "../ui/dialog.js";
import { Loading } from "../ui/sources.js";
import { type Closable, CommandDialog } from "./dialogs.js";

export const RestartDialog = ({ target, onClose }: TabProps & Closable): JSX.Element => (
  <RolloutDialog verb="Restart" rollout={{ target }} onClose={onClose}>
    <p>This creates a new revision, whose pods replace the current ones according to the update strategy.</p>
  </RolloutDialog>
);

export function RollbackDialog({ object, target, onClose }: TabProps & Closable): JSX.Element {
  const kind = target.kind === "Deployment" ? "ReplicaSet" : "ControllerRevision";
  const { value } = useObjects<Workload>({ group: "apps", kind, namespace: target.namespace });
  const history = historyOf(object.metadata?.uid, value ?? []);
  const [chosen, choose] = useState<number>();
  const revision = chosen ?? history[1]?.number;
  if (revision === undefined)
    return (
      <Dialog title={`Roll back ${target.kind} ${target.name}`} onClose={onClose}>
        {value ? <Empty title="There is no earlier revision" /> : <Loading />}
      </Dialog>
    );
  return (
    <RolloutDialog verb="Roll back" rollout={{ target, revision }} onClose={onClose}>
      {history.map(({ number, images, changeCause, createdMs }, index) => (
        <label key={number} class="check">
          <input type="radio" name="revision" checked={number === revision} disabled={index === 0} onChange={() => choose(number)} />
          <span>
            Revision {number}
            {index === 0 && " (current)"}: <code>{images}</code>{" "}
            <span class="muted">
              · <Age sinceMs={createdMs} /> old{changeCause && ` · ${changeCause}`}
            </span>
          </span>
        </label>
      ))}
    </RolloutDialog>
  );
}

function RolloutDialog({ rollout, ...props }: Closable & { verb: string; rollout: Rollout; children: ComponentChildren }): JSX.Element {
  const source = useSource();
  const { kind, name } = rollout.target;
  const command = `kubectl ${rolloutArguments(rollout).join(" ")}`;
  return <CommandDialog {...props} subject={`${kind} ${name}`} command={command} run={() => source.command(rollOut, rollout)} />;
}
