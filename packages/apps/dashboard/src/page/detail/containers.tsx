// The log of a pod's container, and a terminal in it.
import { messageOf } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { Terminal as XTerm } from "@xterm/xterm";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { containerStatusOf } from "../../model/facts.js";
import { execInPod } from "../../protocol/commands.js";
import { followLog, type LogRequest, logLinesMax } from "../../protocol/reads.js";
import type { TabProps } from "../app/extensions.js";
import { useSource, useStream } from "../app/hooks.js";
import { Empty } from "../ui/basics.js";
import { download } from "../ui/download.js";
import { Missing } from "../ui/sources.js";
import { Terminal } from "../ui/terminal.js";

/** Older output is dropped. */
const logCharactersMax = 500_000;

function useContainer({ object, target }: TabProps) {
  const { metadata, spec } = object as corev1.Pod;
  const names = [spec?.containers, spec?.initContainers, spec?.ephemeralContainers].flatMap((list) => list?.map(({ name }) => name) ?? []);
  const [chosen, choose] = useState(metadata?.annotations?.["kubectl.kubernetes.io/default-container"]);
  const container = names.find((name) => name === chosen) ?? names[0] ?? "";
  return {
    container: { namespace: target.namespace ?? "", pod: target.name, container },
    status: containerStatusOf(object as corev1.Pod, container),
    picker: (
      <select aria-label="Container" value={container} onChange={({ currentTarget }) => choose(currentTarget.value)}>
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    ),
  };
}

export function LogsTab(props: TabProps) {
  const { container, status, picker } = useContainer(props);
  const [previous, setPrevious] = useState(false);
  const [timestamps, setTimestamps] = useState(false);
  const [search, setSearch] = useState("");
  const shownText = useRef("");
  return (
    <>
      <div class="row">
        {picker}
        <input
          class="grow"
          type="search"
          aria-label="Filter lines"
          placeholder="Filter lines"
          value={search}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
        <label class="check">
          <input type="checkbox" checked={previous} onChange={() => setPrevious(!previous)} />
          Previous instance
        </label>
        <label class="check">
          <input type="checkbox" checked={timestamps} onChange={() => setTimestamps(!timestamps)} />
          Timestamps
        </label>
        <button type="button" class="button" onClick={() => download(`${container.pod}_${container.container}.log`, shownText.current)}>
          Download
        </button>
      </div>
      <Log key={status?.containerID} {...container} previous={previous} timestamps={timestamps} search={search} shownText={shownText} />
    </>
  );
}

function Log({ search, shownText, ...request }: LogRequest & { search: string; shownText: { current: string } }) {
  const { value } = useStream(
    followLog,
    request,
    (text: string | undefined, more) => ((text ?? "") + more).slice(-logCharactersMax),
    undefined,
    request.previous ? undefined : "The container has stopped, so this log is complete.",
  );
  const element = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) element.current?.scrollTo({ top: element.current.scrollHeight });
  });
  const text = value
    ?.replace(/\x1b\[[\d;]*m/g, "")
    .split("\n")
    .slice(-logLinesMax)
    .filter((line) => line.toLowerCase().includes(search.toLowerCase()))
    .join("\n");
  shownText.current = text ?? "";
  const onScroll = ({ currentTarget: log }: { currentTarget: HTMLElement }) =>
    (isAtEnd.current = log.scrollHeight - log.scrollTop - log.clientHeight < 20);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls the log.
    <pre ref={element} class="output container-log" role="log" aria-label="Log" tabIndex={0} onScroll={onScroll}>
      {text || <span class="muted">{value === undefined ? <Missing /> : "No lines"}</span>}
    </pre>
  );
}

export function TerminalTab(props: TabProps) {
  const source = useSource();
  const { container, picker } = useContainer(props);
  const [command, setCommand] = useState("sh");
  // Only the button starts a command, so that opening a link runs nothing.
  const [session, setSession] = useState(0);
  const connect = (event: Event): void => {
    event.preventDefault();
    setSession(session + 1);
  };
  const onOpen = (terminal: XTerm): (() => void) => {
    const { result, send, cancel } = source.start(execInPod, { ...container, command: command.trim().split(/\s+/) }, (text) =>
      terminal.write(text),
    );
    const sendSize = (): void => send({ columns: terminal.cols, rows: terminal.rows });
    terminal.onData(send);
    terminal.onResize(sendSize);
    sendSize();
    terminal.focus();
    const onEnd = (text: string): void => {
      terminal.options.disableStdin = true;
      terminal.writeln(`\r\n[${text}]`);
    };
    result.then(
      (code) => onEnd(`Exited with code ${code}`),
      (error: unknown) => onEnd(["Disconnected", messageOf(error)].filter(Boolean).join(": ")),
    );
    return cancel;
  };
  return (
    <>
      <form class="row" data-expects-text onSubmit={connect}>
        {picker}
        <input
          class="grow"
          aria-label="Command"
          required
          value={command}
          onInput={({ currentTarget }) => setCommand(currentTarget.value)}
        />
        <button type="submit" class="button primary">
          {session === 0 ? "Connect" : "Reconnect"}
        </button>
      </form>
      {session === 0 && <Empty title="Not connected">Select Connect to run the command in the container.</Empty>}
      {session > 0 && <Terminal key={`${session} ${container.container}`} label={`Terminal in ${container.pod}`} onOpen={onOpen} />}
      <p class="muted">
        <code>
          kubectl exec -it {container.pod} -n {container.namespace} -c {container.container} -- {command}
        </code>
        {session > 0 && " · Shift+Tab leaves the terminal."}
      </p>
    </>
  );
}
