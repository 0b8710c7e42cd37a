// The Experiments view.
import type { Submission } from "@lenj/experiments/submitted/submission";
import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { listExperiments, startExperiment, stopExperiment, watchExperiment } from "../../protocol/insight.js";
import { useLatest, useQuery, useSource } from "../app/hooks.js";
import { Marked, Notice, Page } from "../ui/basics.js";
import { YamlEditor } from "../ui/yaml-editor.js";
import { ExperimentRun } from "./experiment-run.js";

const firstExample = "experiments/leader-lost.yaml";
/** Edits survive a visit to another view, and the choice of another example. */
const chosenPath = signal(firstExample);
const drafts = signal<Readonly<Record<string, string>>>({});

export function ExperimentsView(): JSX.Element {
  const source = useSource();
  const { value: examples = [] } = useQuery(listExperiments, {});
  const { value: run } = useLatest(watchExperiment, {});
  const [refusal, setRefusal] = useState<string>();
  const path = chosenPath.value;
  const submission: Submission = { path, text: drafts.value[path] ?? examples.find((one) => one.path === path)?.text ?? "" };
  const toggle = (): void => {
    setRefusal(undefined);
    const sent = run?.isActive ? source.command(stopExperiment, {}) : source.command(startExperiment, submission);
    sent.catch(({ message }: Error) => setRefusal(message));
  };
  return (
    <Page
      title="Experiments"
      description="An experiment puts the cluster under load, injects faults, and checks your expectations."
      actions={
        <button type="button" class={`button ${run?.isActive ? "danger" : "primary"}`} disabled={examples.length === 0} onClick={toggle}>
          {run?.isActive ? "Stop" : "Run"}
        </button>
      }
    >
      {refusal?.split("\n").map((line) => (
        <Notice key={line} tone="bad">
          <Marked text={line} />
        </Notice>
      ))}
      <details class="card experiment-file" open={!run || run.phase === "Error" || refusal !== undefined}>
        <summary>Choose or edit the experiment</summary>
        <div class="stack">
          <label class="field">
            Example
            <select value={path} onChange={(event) => (chosenPath.value = event.currentTarget.value)}>
              {examples.map((one) => (
                <option key={one.path} value={one.path}>
                  {one.name}
                </option>
              ))}
            </select>
          </label>
          <YamlEditor
            label="Experiment YAML"
            value={submission.text}
            onInput={(text) => (drafts.value = { ...drafts.value, [path]: text })}
          />
        </div>
      </details>
      {run && <ExperimentRun run={run} />}
    </Page>
  );
}
