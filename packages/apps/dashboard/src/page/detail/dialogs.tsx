// The dialogs that create, scale and delete objects. Each shows the equivalent command, and stays open if its request fails.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { demonstration } from "../../model/demonstrations.js";
import { argumentsOf, formatRef } from "../../model/object-ref.js";
import type { Workload } from "../../model/workloads.js";
import { createObjects, deleteObject, scaleObject } from "../../protocol/commands.js";
import { readDeletion } from "../../protocol/reads.js";
import type { TabProps } from "../app/extensions.js";
import { useSource, useSubmit } from "../app/hooks.js";
import { namespace, navigate } from "../app/router.js";
import { Notice } from "../ui/basics.js";
import { Dialog } from "../ui/dialog.js";
import { toast } from "../ui/toasts.js";
import { YamlEditor } from "../ui/yaml-editor.js";
import { defaultNamespace, newManifest } from "./drafts.js";

export type Closable = { readonly onClose: () => void };

/** The field is an int32. */
const replicasMax = 2 ** 31 - 1;

const example = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: example
spec:
  replicas: 3
  selector:
    matchLabels:
      app: example
  template:
    metadata:
      labels:
        app: example
    spec:
      containers:
        - name: web
          image: ${demonstration.image}
`;

export function CreateDialog({ onClose }: Closable) {
  const source = useSource();
  const request = { yaml: newManifest.value ?? example, namespace: namespace.value || defaultNamespace.value };
  const run = async (): Promise<string> => {
    const { created, remaining, errors } = await source.command(createObjects, request);
    const report = created.map(({ kind, name }) => `${kind} ${name} created`);
    if (newManifest.value === request.yaml) newManifest.value = errors.length > 0 ? remaining : undefined;
    if (errors.length > 0) throw new Error([...errors, ...report.map((text) => `${text}, and removed from the text`)].join("\n"));
    navigate({ params: { object: created[0] && formatRef(created[0]), tab: undefined } });
    return created.length === 1 ? report.join() : `${created.length} objects created`;
  };
  const onDiscard = (): void => {
    newManifest.value = undefined;
    onClose();
  };
  const command = `kubectl create -n ${request.namespace} -f -`;
  return (
    <CommandDialog verb="Create" subject="from YAML" command={command} run={run} onClose={onClose} onDiscard={onDiscard}>
      <YamlEditor label="Manifest" value={request.yaml} onInput={(text) => (newManifest.value = text)} />
    </CommandDialog>
  );
}

export function ScaleDialog({ object, target, onClose }: TabProps & Closable) {
  const source = useSource();
  const [replicas, setReplicas] = useState(String((object as Workload).spec?.replicas ?? ""));
  const subject = `${target.kind} ${target.name}`;
  const run = () => source.command(scaleObject, { target, replicas: Number(replicas) }).then(() => `${subject} scaled to ${replicas}`);
  return (
    <CommandDialog
      verb="Scale"
      subject={subject}
      command={`kubectl scale ${argumentsOf(target)} --replicas=${replicas}`}
      run={run}
      onClose={onClose}
    >
      <label class="field">
        Replicas
        <input
          type="number"
          min={0}
          max={replicasMax}
          required
          value={replicas}
          onInput={({ currentTarget }) => setReplicas(currentTarget.value)}
        />
      </label>
    </CommandDialog>
  );
}

export function DeleteDialog({ object, target, onClose }: TabProps & Closable) {
  const source = useSource();
  const subject = `${target.kind} ${target.name}`;
  const request = { target, uid: object.metadata?.uid ?? "" };
  const run = async (): Promise<string> => {
    await source.command(deleteObject, request);
    const rest = await source.query(readDeletion, request).catch(() => ({ finalizers: [] }));
    if (rest === null) return `${subject} deleted`;
    return `${subject} is being deleted${rest.finalizers.length > 0 ? `. It waits for the finalizers ${rest.finalizers.join(", ")}` : ""}`;
  };
  return (
    <CommandDialog verb="Delete" subject={subject} command={`kubectl delete ${argumentsOf(target)}`} run={run} onClose={onClose}>
      <p>This also deletes the objects that it owns or contains.</p>
    </CommandDialog>
  );
}

interface CommandDialogProps extends Closable {
  readonly verb: string;
  readonly subject: string;
  readonly command: string;
  /** Resolves with a report. */
  readonly run: () => Promise<string>;
  readonly onDiscard?: () => void;
  readonly children: ComponentChildren;
}

export function CommandDialog({ verb, subject, command, run, onClose, onDiscard, children }: CommandDialogProps) {
  const { isBusy, error, submit } = useSubmit();
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    submit(() => run().then(toast).then(onClose));
  };
  return (
    <Dialog title={`${verb} ${subject}`} onClose={onClose}>
      <form class="stack" onSubmit={onSubmit}>
        {children}
        <Notice tone="bad">{error}</Notice>
        <div class="row">
          <code class="command-line">{command}</code>
          {onDiscard && (
            <button type="button" class="button" disabled={isBusy} onClick={onDiscard}>
              Discard
            </button>
          )}
          <button type="submit" class={verb === "Delete" ? "button danger" : "button primary"} disabled={isBusy}>
            {verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
