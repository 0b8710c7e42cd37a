// The controls of virtual time.
import { useShortcuts } from "@lenj/dashboard/page/app/hooks";
import { IconButton } from "@lenj/dashboard/page/ui/basics";
import { computed } from "@preact/signals";
import { useState } from "preact/hooks";
import { describeInput } from "../../replay/recording.js";
import { isLoading, isPaused, reported, seek, speed, started, step } from "../state/simulation.js";

const speeds = [0.01, 0.1, 1, 5, 20, 100];

const elapsedMs = (timeMs: number): number => Math.max(0, Math.round(timeMs - (reported("originMs") ?? 0)));

/** Minutes and seconds since the nodes were Ready. */
export function formatTime(timeMs: number, isExact = false): string {
  const ms = elapsedMs(timeMs);
  return `${Math.floor(ms / 60_000)}:${new Date(ms).toISOString().slice(17, isExact ? 23 : 19)}`;
}

const nowMs = (): number => (isLoading.value ? started.value.target : reported("position"))?.timeMs ?? 0;
const nowSeconds = computed(() => Math.floor(elapsedMs(nowMs()) / 1_000));
const endSeconds = computed(() => Math.floor(elapsedMs(reported("end")?.timeMs ?? 0) / 1_000));
const clockText = computed(() => formatTime(nowMs(), isPaused.value || speed.value < 1));
const skip = (byMs: number): void => seek({ timeMs: nowMs() + byMs });
const togglePause = (): void => {
  isPaused.value = !isPaused.value;
};

export function TimeBar() {
  useShortcuts(({ key }) => {
    if (key === "p") togglePause();
    if (key === ".") step();
  });
  return (
    <div class="time-bar">
      <IconButton icon="rewind" label="Rewind 10 seconds" onClick={() => skip(-10_000)} />
      <IconButton
        class="button primary icon-button"
        icon={isPaused.value ? "play" : "pause"}
        label={isPaused.value ? "Play (p)" : "Pause (p)"}
        onClick={togglePause}
      />
      <IconButton icon="step" label="Step one event (.)" onClick={step} />
      <IconButton icon="forward" label="Fast-forward 1 minute" onClick={() => skip(60_000)} />
      <select aria-label="Speed" value={speed.value} onChange={({ currentTarget }) => (speed.value = Number(currentTarget.value))}>
        {speeds.map((value) => (
          <option key={value} value={value}>
            {value}×
          </option>
        ))}
      </select>
      <Timeline />
    </div>
  );
}

function Timeline() {
  const [dragged, setDragged] = useState<number>();
  const max = Math.max(1, endSeconds.value);
  const timeOf = (seconds: number): number => (reported("originMs") ?? 0) + seconds * 1_000;
  const marks = (reported("actions") ?? [])
    .filter(({ input }) => describeInput(input))
    .map(({ timeMs }) => Math.min(100, Math.round(elapsedMs(timeMs) / 5 / max) / 2));
  const release = (seconds: number): void => {
    setDragged(undefined);
    seek((seconds === max && reported("end")) || { timeMs: timeOf(seconds) });
  };
  return (
    <>
      <div class="time-track">
        <div>
          {[...new Set(marks)].map((percent) => (
            <i key={percent} style={{ left: `${percent}%` }} />
          ))}
        </div>
        <input
          type="range"
          aria-label="Timeline"
          aria-valuetext={formatTime(timeOf(dragged ?? nowSeconds.value))}
          min={0}
          max={max}
          value={dragged ?? nowSeconds.value}
          onInput={({ currentTarget }) => setDragged(currentTarget.valueAsNumber)}
          onChange={({ currentTarget }) => release(currentTarget.valueAsNumber)}
          onBlur={() => setDragged(undefined)}
        />
      </div>
      <code id="clock" title="Virtual time since the cluster started">
        {dragged === undefined ? clockText : formatTime(timeOf(dragged))}
      </code>
    </>
  );
}
