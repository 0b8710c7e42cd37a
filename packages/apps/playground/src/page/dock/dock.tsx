// The pane below the dashboard: time controls, terminal, editor and history.
import { useShortcuts } from "@lenj/dashboard/page/app/hooks";
import { Empty, IconButton } from "@lenj/dashboard/page/ui/basics";
import { Tabs } from "@lenj/dashboard/page/ui/tabs";
import { describeInput } from "../../replay/recording.js";
import { dockTab, focusTerminal, isDockOpen, isNarrow, showDock } from "../state/layout.js";
import { act, reported, seek, seekBeforeAction, stepLog } from "../state/simulation.js";
import { storedSignal } from "../state/storage.js";
import { Banners } from "./banners.js";
import { Console } from "./console.js";
import { FileEditor } from "./file-editor.js";
import { formatTime, TimeBar } from "./time-bar.js";

const tabs = ["Terminal", "Editor", "History"].map((title) => ({ id: title.toLowerCase(), title }));
/** Of the window's height. */
const percents = {
  terminal: storedSignal("terminal-height", isNarrow() || innerHeight < 800 ? 27 : 33),
  editor: storedSignal("editor-height", isNarrow() ? 40 : 55),
};
const currentHeight = () => (dockTab.value === "editor" ? percents.editor : percents.terminal);
const [percentMin, percentMax] = [12, 70];

export function Dock() {
  const [tab, isOpen] = [dockTab.value, isDockOpen.value];
  useShortcuts(({ key }) => key === "`" && focusTerminal());
  return (
    <section class="dock" aria-label="Terminal and time controls">
      <Banners />
      {isOpen && <Splitter />}
      <div class="dock-bar">
        <Tabs label="Tools" tabs={tabs} selected={tab} onSelect={showDock} />
        <TimeBar />
        <IconButton
          icon="chevron"
          label={isOpen ? "Collapse" : "Expand"}
          aria-expanded={isOpen}
          onClick={() => (isDockOpen.value = !isOpen)}
        />
      </div>
      <div
        class="dock-body"
        role="tabpanel"
        aria-label={tab}
        data-collapsed={!isOpen || undefined}
        style={{ height: `${currentHeight().value}dvh` }}
      >
        <div class="console" inert={tab !== "terminal"}>
          <Console />
          <Foreground />
        </div>
        {tab === "editor" && <FileEditor />}
        {tab === "history" && <History />}
      </div>
    </section>
  );
}

function Splitter() {
  const heightPercent = currentHeight();
  const grow = (percent: number): void => {
    heightPercent.value = Math.min(percentMax, Math.max(percentMin, heightPercent.value + percent));
  };
  return (
    <hr
      class="splitter"
      tabIndex={0}
      aria-label="Height of this pane"
      aria-valuenow={Math.round(heightPercent.value)}
      aria-valuemin={percentMin}
      aria-valuemax={percentMax}
      onKeyDown={({ key }) => grow({ ArrowUp: 5, ArrowDown: -5 }[key] ?? 0)}
      onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
      onPointerMove={({ currentTarget, pointerId, clientY }) =>
        currentTarget.hasPointerCapture(pointerId) && grow(((currentTarget.getBoundingClientRect().top - clientY) / innerHeight) * 100)
      }
    />
  );
}

/** A phone has no Ctrl-C. */
function Foreground() {
  const { running, queued = 0 } = reported("terminal") ?? {};
  return running === undefined ? null : (
    <button type="button" class="button foreground" title="Ctrl-C" onClick={() => act({ type: "interrupt" })}>
      Interrupt{queued > 0 && ` (${queued} queued)`}
    </button>
  );
}

function History() {
  const applied = reported("applied") ?? 0;
  const actions = (reported("actions") ?? []).map((action, index) => ({
    ...action,
    label: "Go to just before this action",
    go: () => seekBeforeAction(index),
    text: describeInput(action.input),
    kind: index < applied ? "action" : "future",
  }));
  const steps = stepLog.value.map((step) => ({
    ...step,
    text: `Step ${step.steps}: ${step.event}`,
    kind: "step",
    label: "Go to this step",
    go: () => seek(step),
  }));
  const rows = [...steps, ...actions.filter(({ text }) => text)].sort((a, b) => a.steps - b.steps).reverse();
  if (rows.length === 0)
    return <Empty title="No actions yet">Commands, saved files and single steps appear here. You can go back to each of them.</Empty>;
  return (
    <ol class="action-history">
      {rows.map(({ timeMs, text, kind, label, go }, index) => (
        <li key={rows.length - index} data-kind={kind}>
          <code class="muted">{formatTime(timeMs, true)}</code>
          <code class="grow" title={text}>
            {text}
          </code>
          <IconButton icon={kind === "future" ? "forward" : "rewind"} label={label} onClick={go} />
        </li>
      ))}
    </ol>
  );
}
