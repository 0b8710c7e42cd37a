// The first screen: what this is, three things to try, and the course.
import { type Unit, unitNameOf } from "@lenj/course/unit";
import { useCluster } from "@lenj/dashboard/page/app/hooks";
import { hrefToView } from "@lenj/dashboard/page/app/router";
import { Badge } from "@lenj/dashboard/page/ui/basics";
import { Icon, type IconName } from "@lenj/dashboard/page/ui/icon";
import { toast } from "@lenj/dashboard/page/ui/toasts";
import { enterDirectory, home, quote } from "../../session/home.js";
import { dialog, isCourseOpen, isNarrow, runScript } from "../state/layout.js";
import { act, reported, seek } from "../state/simulation.js";
import { course, progressOf, shownPath } from "./course-state.js";

/** A larger file is rejected, because it would travel in every link. */
const fileBytesMax = 256 * 1024;

export function Welcome() {
  const { status } = useCluster();
  const { units } = course;
  const current = reported("unit");
  const killLeader = (): void =>
    runScript(`lenj kill ${status.value?.processes.find(({ store }) => store?.role === "leader")?.name ?? "store-1"} --for 20s`);
  return (
    <>
      <h2>A Kubernetes cluster in this tab</h2>
      <p>
        A Raft store, an API server, controllers, a scheduler and three nodes run here, in virtual time. Break whatever you like: you can
        always rewind.
      </p>
      <div class="suggestions">
        <Suggestion
          icon="cube"
          title="Deploy an app"
          text="Watch three pods get scheduled and start."
          onClick={() => runScript("kubectl apply -f ~/examples/deployment.yaml\nkubectl rollout status deployment/web")}
        />
        <Suggestion icon="fault" title="Kill the store's leader" text="The other two members elect a new one." onClick={killLeader} />
        <Suggestion
          icon="rewind"
          title="Go back in time"
          text="Rewind to your last action, then step through it."
          onClick={() => seek(reported("actions")?.at(-1) ?? { timeMs: 0 })}
        />
      </div>
      <UnitList title="In progress" units={current ? [current] : []} />
      <UnitList title="Lessons" units={units.filter(({ kind }) => kind === "lesson")} />
      <UnitList title="Incidents to diagnose" units={units.filter(({ kind }) => kind === "incident")} />
      <h3>For teachers</h3>
      <p>Load your own lesson or incident, then use Share. The file travels in the link.</p>
      <label class="button file-button">
        Load a Markdown file
        <input type="file" accept=".md,text/markdown" onChange={({ currentTarget }) => void loadFile(currentTarget)} />
      </label>
      <p>
        <small>
          This page sends nothing anywhere.{" "}
          <button type="button" class="link" onClick={() => (dialog.value = "licences")}>
            Licences
          </button>
        </small>
      </p>
    </>
  );
}

const Suggestion = ({ icon, title, text, onClick }: { icon: IconName; title: string; text: string; onClick: () => void }) => (
  <button
    type="button"
    onClick={() => {
      if (isNarrow()) isCourseOpen.value = false;
      // The effect of each suggestion shows in this view.
      location.hash = hrefToView("architecture");
      onClick();
    }}
  >
    <Icon name={icon} />
    <strong>{title}</strong>
    <small>{text}</small>
  </button>
);

const UnitList = ({ title, units }: { title: string; units: readonly Unit[] }) =>
  units.length === 0 ? null : (
    <>
      <h3>{title}</h3>
      <ul class="units">
        {units.map((unit) => (
          <li key={unit.path}>
            <button type="button" onClick={() => (shownPath.value = unit.path)}>
              <span class="grow">{unit.title}</span>
              <Progress unit={unit} />
            </button>
          </li>
        ))}
      </ul>
    </>
  );

export function Progress({ unit }: { unit: Unit }) {
  const { done, total } = progressOf(unit);
  if (unit.isLabOnly) return <Badge tone="muted">Needs a lab</Badge>;
  if (done === 0) return null;
  const isRepeated = reported("unit")?.path === unit.path && (reported("passed") ?? []).length < done;
  const label = (done === total ? "Done" : `${done} of ${total}`) + (isRepeated ? " earlier" : "");
  return <Badge tone={done === total ? "good" : "busy"}>{label}</Badge>;
}

async function loadFile(input: HTMLInputElement): Promise<void> {
  const file = input.files?.[0];
  if (file === undefined) return;
  if (file.size > fileBytesMax) toast(`Cannot load ${file.name}: it is larger than ${fileBytesMax / 1024} KiB.`, "bad");
  else {
    const name = unitNameOf(file.name);
    act({ type: "save", path: `${home}/${name}/${file.name}`, text: await file.text() });
    runScript(`${enterDirectory(name)}\nlenj learn start ${quote(`./${file.name}`)}`);
  }
  input.value = "";
}
