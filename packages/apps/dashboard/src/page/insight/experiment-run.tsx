// A run of an experiment: its progress, plots, timeline and verdict.

import { seconds } from "@lenj/experiments/judge/findings";
import type { Verdict } from "@lenj/experiments/judge/judge";
import type { RunState } from "@lenj/experiments/submitted/runs";
import type { JSX } from "preact";
import { readExperimentReport } from "../../protocol/insight.js";
import { useSource } from "../app/hooks.js";
import { Badge, Marked, Notice } from "../ui/basics.js";
import { download } from "../ui/download.js";
import { toast } from "../ui/toasts.js";
import { LanePlots } from "./lane-plots.js";

const verdictTones = { PASSED: "good", FAILED: "bad", INCONCLUSIVE: "warn" } as const;

export function ExperimentRun({ run }: { readonly run: RunState }): JSX.Element {
  const { name, seed, phase, isActive, message, elapsedMs, durationMs, plots, spans, timeline, verdict, savedAs } = run;
  const source = useSource();
  const downloadReport = (): unknown =>
    source.query(readExperimentReport, {}).then(
      (html) => download("report.html", html),
      ({ message }: Error) => toast(message, "bad"),
    );
  const tone = verdict === undefined ? (isActive ? "busy" : phase === "Error" ? "bad" : "muted") : verdictTones[verdict.result];
  const lengthSeconds = Math.max(durationMs / 1_000, plots.lanes[0]?.times.at(-1) ?? 0);
  return (
    <>
      <section class="card stack experiment-run" aria-label="Run">
        <div class="row">
          <span role="status">
            <Badge tone={tone}>{verdict?.result ?? phase}</Badge>
          </span>
          <h3>{name}</h3>
          <span class="muted">
            {seconds(elapsedMs)}, seed {seed}
          </span>
        </div>
        {savedAs !== undefined && (
          <div class="row">
            <span class="muted grow saved-run">
              Saved as <code>{savedAs}</code>
            </span>
            <button type="button" class="button" onClick={downloadReport}>
              Download the report
            </button>
          </div>
        )}
        {isActive && <progress aria-label="Progress" value={elapsedMs} max={durationMs} />}
        {message !== "" && (
          <Notice tone={isActive ? "busy" : "bad"}>
            <Marked text={message} />
          </Notice>
        )}
        {verdict !== undefined && <Findings verdict={verdict} />}
        {spans.length > 0 && (
          <ol class="bands" aria-label="Faults and steps in the plots">
            {spans.map((span, index) => (
              <li key={`${span.fromMs} ${span.name}`} data-kind={span.kind}>
                <b>#{index + 1}</b> {span.name}
              </li>
            ))}
          </ol>
        )}
      </section>
      {plots.lanes.map((lane) => (
        <LanePlots key={lane.name} lane={lane} marks={plots} seconds={lengthSeconds} />
      ))}
      {timeline.length > 0 && (
        <details class="card experiment-timeline" open={isActive}>
          <summary>Timeline</summary>
          <table class="plain">
            <tbody>
              {timeline.map(({ atMs, subject, text, isFault, isStep }) => (
                <tr key={`${atMs} ${subject} ${text}`} data-kind={isFault ? "fault" : isStep ? "step" : undefined}>
                  <td>{seconds(atMs)}</td>
                  <td>
                    <b>{subject}</b> <Marked text={text} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </details>
      )}
    </>
  );
}

function Findings({ verdict: { violations, inconclusive, measurements, notChecked } }: { readonly verdict: Verdict }): JSX.Element {
  return (
    <>
      {violations.map(({ atMs, text }) => (
        <Notice key={text} tone="bad">
          At {seconds(atMs)}: <Marked text={text} />
        </Notice>
      ))}
      {inconclusive.map((text) => (
        <Notice key={text} tone="warn">
          Unproven: <Marked text={text} />
        </Notice>
      ))}
      <table class="plain">
        <thead>
          <tr>
            <th>Figure</th>
            <th>Measured</th>
            <th>Expected</th>
          </tr>
        </thead>
        <tbody>
          {measurements.map(({ subject, name, expected, measured, isMet }) => (
            <tr key={`${subject} ${name}`}>
              <td>
                <span class="muted">{subject}:</span> {name}
              </td>
              <td>{measured}</td>
              <td>
                {isMet !== undefined && <Badge tone={isMet ? "good" : "bad"}>{isMet ? "met" : "violated"}</Badge>}
                {isMet === undefined && expected !== undefined && <Badge tone="warn">undecided</Badge>} {expected}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {notChecked.map((text) => (
        <p key={text} class="muted">
          Not checked: <Marked text={text} />
        </p>
      ))}
    </>
  );
}
