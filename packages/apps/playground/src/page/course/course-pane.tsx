// The pane beside the dashboard.
import type { Unit } from "@lenj/course/unit";
import { ErrorBoundary, IconButton } from "@lenj/dashboard/page/ui/basics";
import { Icon } from "@lenj/dashboard/page/ui/icon";
import { resolvePath } from "@lenj/shell/files";
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { type Step, stepsOf } from "../../course/steps.js";
import { enterDirectory, home, quote } from "../../session/home.js";
import { isCourseOpen, isNarrow, runScript } from "../state/layout.js";
import { isLoading, isPaused, reported } from "../state/simulation.js";
import { Blocks, ShownUnit } from "./blocks.js";
import { course, shownPath, shownSteps, showStep } from "./course-state.js";
import { Markdown } from "./markdown.js";
import { StepBar } from "./step-bar.js";
import { Progress, Welcome } from "./welcome.js";

export function CoursePane() {
  const current = reported("unit");
  const unit = [current, ...course.units].find((one) => one?.path === shownPath.value);
  const steps = useMemo(() => (unit ? stepsOf(unit) : []), [unit]);
  // A teacher's file may have become shorter.
  const index = Math.min(shownSteps.value[shownPath.value] ?? 0, steps.length - 1);
  const body = useRef<HTMLElement>(null);
  const isOpened = useRef(false);
  useEffect(() => {
    // On a narrow screen, the pane covers the view that the user goes to.
    const uncover = ({ target }: MouseEvent): void => {
      if (isNarrow() && (target as Element).closest('a[href^="#"]')) isCourseOpen.value = false;
    };
    addEventListener("click", uncover);
    return () => removeEventListener("click", uncover);
  }, []);
  useLayoutEffect(() => {
    // The button that had the focus is gone.
    if (document.activeElement === document.body && isOpened.current) body.current?.focus();
    isOpened.current = true;
  }, [unit?.path, index]);
  return (
    <aside class="course" aria-label="Course" hidden={!isCourseOpen.value}>
      <div class="course-bar">
        {unit ? (
          <button type="button" class="button quiet back" onClick={() => (shownPath.value = "")}>
            <Icon name="chevron" />
            Contents
          </button>
        ) : (
          <strong>Playground</strong>
        )}
        <span class="grow">{unit && <Progress unit={unit} />}</span>
        {unit && !unit.isLabOnly && (
          <button
            type="button"
            class={unit === current ? "button" : "button primary"}
            disabled={isLoading.value}
            onClick={() => start(unit)}
          >
            {unit === current ? "Restart" : `Start ${unit.kind}`}
          </button>
        )}
        <IconButton icon="close" label="Close the course" onClick={() => (isCourseOpen.value = false)} />
      </div>
      <section key={`${unit?.path} ${index}`} ref={body} class="course-text" tabIndex={-1}>
        <ErrorBoundary>
          {unit ? <UnitText unit={unit} steps={steps} index={index} isStarted={unit === current} /> : <Welcome />}
        </ErrorBoundary>
      </section>
      {unit && steps.length > 1 && <StepBar steps={steps} index={index} onSelect={(next) => showStep(unit.path, next)} />}
    </aside>
  );
}

function start({ name, path }: Unit): void {
  isPaused.value = false;
  if (course.units.some((unit) => unit.path === path)) runScript(`lenj learn start ${name}`);
  else {
    // A teacher's file that was started from the terminal may be anywhere.
    const isInDirectory = reported("files")?.[resolvePath(`${home}/${name}`, path)] !== undefined;
    runScript(`${isInDirectory ? `${enterDirectory(name)}\n` : ""}lenj learn start ${quote(path)}`);
  }
}

function UnitText({ unit, steps, index, isStarted }: { unit: Unit; steps: readonly Step[]; index: number; isStarted: boolean }) {
  const { units } = course;
  const next = units.find((_, position) => units[position - 1]?.path === unit.path);
  const [first] = unit.blocks;
  return (
    <>
      <h2 class={index > 0 ? "continued" : undefined}>{unit.title}</h2>
      {index > 0 && <h3>{steps[index]?.title}</h3>}
      {isStarted || unit.kind === "lesson" || unit.isLabOnly ? (
        <ShownUnit.Provider value={unit}>
          <Blocks
            blocks={steps[index]?.blocks ?? []}
            earlier={steps.slice(0, index).flatMap(({ blocks }) => blocks)}
            isStarted={isStarted}
          />
        </ShownUnit.Provider>
      ) : (
        <>
          {first?.type === "prose" && <Markdown text={first.markdown.replace(/^## .*/ms, "")} />}
          <p class="muted">
            Start the incident to break the cluster and read the symptom. Then find the cause, repair it, and check your repair.
          </p>
        </>
      )}
      {next && index === steps.length - 1 && (
        <p>
          <button type="button" class="link" onClick={() => (shownPath.value = next.path)}>
            Next: {next.title}
          </button>
        </p>
      )}
    </>
  );
}
