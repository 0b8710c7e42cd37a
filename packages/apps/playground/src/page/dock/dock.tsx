// The pane below the dashboard: time controls, terminal, editor and history.
import { useShortcuts } from "@lenj/dashboard/page/app/hooks";
import { Empty, IconButton } from "@lenj/dashboard/page/ui/basics";
import { Tabs } from "@lenj/dashboard/page/ui/tabs";
import { computed, effect } from "@preact/signals";
import { useRef } from "preact/hooks";
import { describeInput, isInSecondTerminal } from "../../replay/recording.js";
import { dockTab, focusTerminal, isDockOpen, isNarrow, isSplit, showDock, toggleSplit } from "../state/layout.js";
import { isShared } from "../state/sessions.js";
import { reported, seek, seekBeforeAction, stepLog } from "../state/simulation.js";
import { storedSetting } from "../state/storage.js";
import { Banners } from "./banners.js";
import { Console } from "./console.js";
import { FileEditor } from "./file-editor.js";
import { formatTime, TimeBar } from "./time-bar.js";

const tabs = ["Terminal", "Editor", "History"].map((title) => ({ id: title.toLowerCase(), title }));
/** Of the window's height. */
const percents = {
  terminal: storedSetting("terminal-height", isNarrow() || innerHeight < 800 ? 27 : 33),
  editor: storedSetting("editor-height", isNarrow() ? 40 : 55),
};
const currentHeight = () => (dockTab.value === "editor" ? percents.editor : percents.terminal);
const [percentMin, percentMax] = [12, 70];

// Whoever opens a link must see both of its terminals.
const sharesSecondTerminal = computed(() => isShared.value && reported("actions")?.some(({ input }) => isInSecondTerminal(input)));
effect(() => {
  if (sharesSecondTerminal.value) isSplit.value = true;
});

export function Dock() {
  const [tab, isOpen] = [dockTab.value, isDockOpen.value];
  useShortcuts(({ key }) => key === "`" && focusTerminal());
  return (
    <section class="dock" aria-label="Terminal and time controls">
      <Banners />
      {isOpen && <Splitter />}
      <div class="dock-bar">
        <Tabs label="Tools" tabs={tabs} selected={tab} onSelect={showDock} />
        <button type="button" class="button split" title="Show a second terminal" aria-pressed={isSplit.value} onClick={toggleSplit}>
          Split
        </button>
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
        <Consoles isHidden={tab !== "terminal"} />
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

/** The second terminal stays once it was opened, because it holds its own screen. */
function Consoles({ isHidden }: { isHidden: boolean }) {
  const wasSplit = useRef(false);
  wasSplit.current ||= isSplit.value;
  return (
    <div class="consoles" inert={isHidden}>
      <Console id={1} />
      {wasSplit.current && <Console id={2} isHidden={!isSplit.value} />}
    </div>
  );
}

function History() {
  const applied = reported("applied") ?? 0;
  const actions = (reported("actions") ?? []).map((action, index) => ({
    ...action,
    label: "Go to just before this action",
    go: () => seekBeforeAction(index),
    text: describeInput(action.input),
    place: isInSecondTerminal(action.input) && "Terminal 2",
    kind: index < applied ? "action" : "future",
  }));
  const steps = stepLog.value.map((step) => ({
    ...step,
    text: `Step ${step.steps}: ${step.event}`,
    kind: "step",
    place: false,
    label: "Go to this step",
    go: () => seek(step),
  }));
  const rows = [...steps, ...actions.filter(({ text }) => text)].sort((a, b) => a.steps - b.steps).reverse();
  if (rows.length === 0)
    return <Empty title="No actions yet">Commands, saved files and single steps appear here. You can go back to each of them.</Empty>;
  return (
    <ol class="action-history">
      {rows.map(({ timeMs, text, place, kind, label, go }, index) => (
        <li key={rows.length - index} data-kind={kind}>
          <code class="muted">{formatTime(timeMs, true)}</code>
          <code class="grow" title={text}>
            {text}
          </code>
          {place && <small>{place}</small>}
          <IconButton icon={kind === "future" ? "forward" : "rewind"} label={label} onClick={go} />
        </li>
      ))}
    </ol>
  );
}
