// The playground's buttons in the top bar, and their dialogs.
import { messageOf } from "@lenj/base";
import { hrefTo } from "@lenj/dashboard/page/app/router";
import { Notice } from "@lenj/dashboard/page/ui/basics";
import { Dialog } from "@lenj/dashboard/page/ui/dialog";
import { Icon } from "@lenj/dashboard/page/ui/icon";
import { useEffect, useState } from "preact/hooks";
import { encodeLink } from "../replay/link.js";
import { seedMax } from "../replay/recording.js";
import { course } from "./course/course-state.js";
import { Markdown } from "./course/markdown.js";
import { formatTime } from "./dock/time-bar.js";
import { SavedDialog } from "./saved-dialog.js";
import { dialog, isCourseOpen } from "./state/layout.js";
import { startNewCluster } from "./state/sessions.js";
import { currentRecording, currentTarget, isInPast, reported, started } from "./state/simulation.js";

const close = (): void => {
  dialog.value = undefined;
};

export function Header() {
  return (
    <>
      <button type="button" class="button" aria-pressed={isCourseOpen.value} onClick={() => (isCourseOpen.value = !isCourseOpen.value)}>
        <Icon name="book" />
        Course
      </button>
      <button type="button" class="button" disabled={reported("originMs") === undefined} onClick={() => (dialog.value = "share")}>
        <Icon name="link" />
        Share
      </button>
      <button type="button" class="button" onClick={() => (dialog.value = "new")}>
        New cluster
      </button>
      <button type="button" class="button" onClick={() => (dialog.value = "saved")}>
        Saved
      </button>
      <button type="button" class="button" onClick={() => (dialog.value = "manual")}>
        Manual
      </button>
      {dialog.value === "saved" && <SavedDialog onClose={close} />}
      {dialog.value === "manual" && <ManualDialog />}
      {dialog.value === "share" && <ShareDialog />}
      {dialog.value === "new" && <NewClusterDialog />}
      {dialog.value === "licences" && (
        <Dialog title="Licences" onClose={close}>
          <textarea
            class="long-text"
            aria-label="Licence texts"
            readOnly
            rows={24}
            defaultValue={document.querySelector<HTMLTemplateElement>("#licences")?.content.textContent ?? ""}
          />
        </Dialog>
      )}
    </>
  );
}

function ManualDialog() {
  // The manual's site adds this link.
  const site = document.querySelector<HTMLLinkElement>("link[rel=help]")?.href;
  return (
    <Dialog title="Use the playground" onClose={close}>
      <div class="course-text manual">
        <p>
          {site ? (
            <a href={site} target="_blank" rel="noreferrer">
              Open the whole manual
            </a>
          ) : (
            "The whole manual is in the docs directory of Lenj."
          )}
        </p>
        <Markdown text={course.manual} />
      </div>
    </Dialog>
  );
}

function ShareDialog() {
  const [recording] = useState(currentRecording);
  const [target] = useState(() => (isInPast.value ? currentTarget() : undefined));
  const [link, setLink] = useState("");
  const [error, setError] = useState("");
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    encodeLink({ ...recording, target }).then(
      (replay) => setLink(new URL(hrefTo({ params: { replay } }), location.href).href),
      (reason: unknown) => setError(`Cannot create the link: ${messageOf(reason)}.`),
    );
  }, []);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(link);
      setCopied(true);
    } catch {
      setError("The browser denied access to the clipboard. Select the link and copy it.");
    }
  };
  const isLocal = ["", "127.0.0.1", "localhost"].includes(location.hostname);
  return (
    <Dialog title="Share this session" onClose={close}>
      <div class="stack">
        <p>
          The link replays the session, event for event, and pauses{" "}
          {target ? `at ${formatTime(target.timeMs)}, where you are now` : "at its end"}. It contains your files and everything that you
          typed in this cluster{target && ", also later"}, including Secrets. Nothing is uploaded.
        </p>
        <div class="row">
          <input class="grow" aria-label="Link" readOnly value={link} onClick={({ currentTarget }) => currentTarget.select()} />
          <button type="button" class="button primary" disabled={link === ""} onClick={() => void copy()}>
            {isCopied ? "Copied" : "Copy link"}
          </button>
        </div>
        <Notice tone="bad">{error}</Notice>
        <dl class="facts">
          <dt>Seed</dt>
          <dd>{recording.seed}</dd>
          <dt>Actions</dt>
          <dd>{recording.actions.length}</dd>
          <dt>Duration</dt>
          <dd>{formatTime(recording.end?.timeMs ?? 0)}</dd>
          <dt>Trace hash</dt>
          <dd>
            <code>{recording.end?.hash}</code>
          </dd>
        </dl>
        {isLocal && (
          <p class="muted">
            This playground is on your own computer. On another computer, replace the part before # with the address of its playground.
          </p>
        )}
      </div>
    </Dialog>
  );
}

function NewClusterDialog() {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    startNewCluster(Number(form.get("seed")), form.has("files"));
    close();
  };
  return (
    <Dialog title="Start a new cluster" onClose={close}>
      <form class="stack" onSubmit={submit}>
        <p>The current cluster stays under Saved, and you keep your progress in the course.</p>
        <label class="field">
          Seed
          <input name="seed" type="number" required min={0} max={seedMax} defaultValue={started.value.recording.seed} />
          <small>It decides everything that is random, such as election timeouts and the names of pods.</small>
        </label>
        <label class="check">
          <input name="files" type="checkbox" defaultChecked />
          Keep my files
        </label>
        <div class="row">
          <button type="submit" class="button primary">
            Start new cluster
          </button>
          <button type="button" class="button" onClick={close}>
            Cancel
          </button>
        </div>
      </form>
    </Dialog>
  );
}
