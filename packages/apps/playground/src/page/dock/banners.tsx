// What the user must know about the session: failures, replays, and why nothing happens.
import type { Tone } from "@lenj/dashboard/page/ui/basics";
import { Dialog } from "@lenj/dashboard/page/ui/dialog";
import { YamlEditor } from "@lenj/dashboard/page/ui/yaml-editor";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { restartNotice } from "../../session/restart-notice.js";
import { dialog } from "../state/layout.js";
import { allowCode, isShared, leaveSharedSession, problem } from "../state/sessions.js";
import {
  act,
  busySeconds,
  currentStep,
  failure,
  hasNewRestart,
  isInPast,
  isLoading,
  isPaused,
  reported,
  seek,
  seekBeforeAction,
  start,
  started,
  stopSeeking,
} from "../state/simulation.js";
import { hasUnsavedWork } from "../state/storage.js";

function Banner({ tone, actions = {}, children }: { tone: Tone; actions?: Record<string, () => unknown>; children: ComponentChildren }) {
  return (
    <div class="banner" data-tone={tone}>
      <span role={tone === "bad" ? "alert" : "status"}>{children}</span>
      {Object.entries(actions).map(([label, run]) => (
        <button key={label} type="button" class="button" onClick={run}>
          {label}
        </button>
      ))}
    </div>
  );
}

export const Banners = () => (
  <>
    {hasUnsavedWork.value && (
      <Banner tone="bad" actions={{ Share: () => (dialog.value = "share"), "Saved clusters": () => (dialog.value = "saved") }}>
        Cannot save your work: the browser's storage is full or turned off. Keep your work in a link, or delete saved clusters.
      </Banner>
    )}
    {problem.value && (
      <Banner tone="bad" actions={{ Dismiss: () => (problem.value = "") }}>
        {problem.value}
      </Banner>
    )}
    {!isLoading.value && <ReplayBanner />}
    <RestartBanner />
    <TimeBanner />
  </>
);

function TimeBanner() {
  const resume = { Resume: () => (isPaused.value = false) };
  const progress = reported("progress");
  const escapes = { "Undo the last action": undo, "New cluster": () => (dialog.value = "new") };
  if (failure.value !== undefined)
    return (
      <Banner tone="bad" actions={escapes}>
        {failure.value}
      </Banner>
    );
  if (busySeconds.value)
    return (
      <Banner tone="warn" actions={escapes}>
        The simulation has been working on one step for {busySeconds.value} seconds. You can keep waiting.
      </Banner>
    );
  if (isLoading.value && started.value.target === undefined) return <Banner tone="busy">Starting the cluster…</Banner>;
  if (progress !== undefined)
    return (
      <Banner tone="busy" actions={{ "Stop here": stopSeeking }}>
        {isLoading.value ? "Replaying…" : "Fast-forwarding…"} <progress aria-label="Progress" value={progress} />
      </Banner>
    );
  if (currentStep.value !== undefined)
    return (
      <Banner tone="busy" actions={resume}>
        Step {currentStep.value.steps}: <code>{currentStep.value.event}</code>
      </Banner>
    );
  if (isInPast.value)
    return (
      <Banner tone="warn" actions={{ "Go to the end": () => seek(reported("end") ?? { timeMs: 0 }) }}>
        You are in the past. A new action starts another timeline, and this one stays under Saved.
      </Banner>
    );
  return isPaused.value ? (
    <Banner tone="warn" actions={resume}>
      Paused. Commands wait until time runs again.
    </Banner>
  ) : null;
}

/** The worker reports an action before it runs it, so this is also right if the action itself is stuck. */
function undo(): void {
  const [applied = 0, actions = []] = [reported("applied"), reported("actions")];
  seekBeforeAction(applied - 1);
  // As a new action, this discards the stuck one. During a replay it would also discard the later ones.
  if (applied === actions.length) act({ type: "interrupt" });
}

function RestartBanner() {
  if (!hasNewRestart.value) return null;
  // The recording that this worker was started with has neither the restart nor later actions.
  const replay = reported("actions")?.at(-1)?.input.type === "restart" && { "Replay instead": () => start(started.value) };
  return (
    <Banner tone="warn" actions={{ ...replay, Dismiss: () => (hasNewRestart.value = false) }}>
      {restartNotice}
    </Banner>
  );
}

function ReplayBanner() {
  const [isDismissed, setDismissed] = useState(false);
  const [isEqual, code] = [reported("isTraceEqual"), reported("refusedCode")];
  const leave = { "Back to my cluster": leaveSharedSession };
  const differs = "The trace hash differs from the recorded one, so events may differ too. Another version of Lenj may have recorded it.";
  if (code !== undefined)
    return (
      <>
        <Banner tone="warn" actions={{ Review: () => setDismissed(false), ...leave }}>
          This shared session ran without its JavaScript, so it differs from the original.
        </Banner>
        {!isDismissed && <CodeDialog code={code} onClose={() => setDismissed(true)} />}
      </>
    );
  if (!isShared.value)
    return isEqual === false && !isDismissed ? (
      <Banner tone="warn" actions={{ Dismiss: () => setDismissed(true) }}>
        {differs}
      </Banner>
    ) : null;
  const watch = (): void => {
    seek({ timeMs: 0 });
    isPaused.value = false;
  };
  return (
    <Banner tone={isEqual === undefined ? "muted" : isEqual ? "good" : "warn"} actions={{ "Watch from the start": watch, ...leave }}>
      Shared session. {isEqual !== undefined && (isEqual ? "The trace hash matches: this is an exact replay." : differs)}
    </Banner>
  );
}

const CodeDialog = ({ code, onClose }: { code: string; onClose: () => void }) => (
  <Dialog title="Run JavaScript from this link?" onClose={onClose}>
    <div class="stack">
      <p>
        A container of this session runs the code below, and there may be more. The code has no network access, but it can change what this
        page shows. Run it only if you trust the sender.
      </p>
      <YamlEditor label="Code of the container" value={code} />
      <div class="row">
        <button type="button" class="button primary" onClick={onClose}>
          Continue without it
        </button>
        <button type="button" class="button" onClick={allowCode}>
          Run the code
        </button>
      </div>
    </div>
  </Dialog>
);
