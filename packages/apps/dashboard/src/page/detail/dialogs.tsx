// The dialogs that create, scale and delete objects. Each shows the equivalent command, and stays open if its request fails.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { demonstration } from "../../model/demonstrations.js";
import { argumentsOf, formatRef } from "../../model/object-ref.js";
import type { Workload } from "../../model/workloads.js";
import { createObjects, deleteObject, scaleObject } from "../../protocol/commands.js";
import type { TabProps } from "../app/extensions.js";
import { useSource, useSubmit } from "../app/hooks.js";
import { namespace, navigate } from "../app/router.js";
import { Notice } from "../ui/basics.js";
import { Dialog } from "../ui/dialog.js";
import { toast } from "../ui/toasts.js";
import { YamlEditor } from "../ui/yaml-editor.js";
import { defaultNamespace, newManifest } from "./drafts.js";

export type Closable = { readonly onClose: () => void };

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
    const { created, errors } = await source.command(createObjects, request);
    const report = created.map(({ kind, name }) => `${kind} ${name} created`);
    if (errors.length > 0) throw new Error([...errors, ...report].join("\n"));
    if (newManifest.value === request.yaml) newManifest.value = undefined;
    navigate({ params: { object: created[0] && formatRef(created[0]), tab: undefined } });
    return created.length === 1 ? report.join() : `${created.length} objects created`;
  };
  return (
    <CommandDialog verb="Create" subject="from YAML" command={`kubectl create -n ${request.namespace} -f -`} run={run} onClose={onClose}>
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
        <input type="number" min={0} required value={replicas} onInput={({ currentTarget }) => setReplicas(currentTarget.value)} />
      </label>
    </CommandDialog>
  );
}

export function DeleteDialog({ object, target, onClose }: TabProps & Closable) {
  const source = useSource();
  const subject = `${target.kind} ${target.name}`;
  const run = () => source.command(deleteObject, { target, uid: object.metadata?.uid ?? "" }).then(() => `${subject} deleted`);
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
  readonly children: ComponentChildren;
}

export function CommandDialog({ verb, subject, command, run, onClose, children }: CommandDialogProps) {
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
          <button type="submit" class={verb === "Delete" ? "button danger" : "button primary"} disabled={isBusy}>
            {verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
