// A terminal. A line is edited here, and becomes an action on Enter. The session echoes it when it reads it.
import { Terminal } from "@lenj/dashboard/page/ui/terminal";
import { LineEditor, splitKeys } from "@lenj/shell/line-editor";
import { computed, effect } from "@preact/signals";
import type { ComponentProps, JSX } from "preact";
import { isInSecondTerminal, type TerminalId, type TerminalInput } from "../../replay/recording.js";
import { clearScreen } from "../../terminal/terminal.js";
import { completionQuery } from "../../worker/messages.js";
import { focusedTerminal } from "../state/layout.js";
import { act, reported, screens, source } from "../state/simulation.js";
import { load, store } from "../state/storage.js";

type XTerm = Parameters<ComponentProps<typeof Terminal>["onOpen"]>[0];

const historyLengthMax = 200;
const readHistory = (): string[] => [load("localStorage", "history") ?? []].flat() as string[];

export const Console = ({ id, isHidden = false }: { id: TerminalId; isHidden?: boolean }): JSX.Element => (
  <div class="console" data-terminal={id} inert={isHidden} onFocusIn={() => (focusedTerminal.value = id)}>
    <Terminal label={id === 1 ? "Terminal" : "Second terminal"} onOpen={(xterm) => connect(xterm, id)} />
    <Foreground id={id} />
  </div>
);

/** A phone has no Ctrl-C. */
function Foreground({ id }: { id: TerminalId }): JSX.Element | null {
  const { running, queued = 0 } = reported(`terminal${id}`) ?? {};
  return running === undefined ? null : (
    <button type="button" class="button foreground" title="Ctrl-C" onClick={() => act({ type: "interrupt", terminal: id })}>
      Interrupt{queued > 0 && ` (${queued} queued)`}
    </button>
  );
}

function connect(xterm: XTerm, terminal: TerminalId): void {
  const screen = screens[terminal];
  const send = (input: TerminalInput): void => act({ ...input, terminal });
  /** The output after the last newline. The editor draws it as its prompt. */
  let lastLine = "";
  let isMuted = false;
  const editor: LineEditor = new LineEditor({
    write: (text) => isMuted || xterm.write(text),
    columns: () => xterm.cols,
    history: readHistory(),
    complete: (line) => source.query(completionQuery, { line, terminal }).catch(() => []),
    onInterrupt: () => send({ type: "interrupt" }),
    onEnd: () => send({ type: "eof" }),
    onLine: (text) => {
      // The other terminal and other tabs add to the stored history too.
      const history = readHistory();
      if (text.trim() !== "" && text !== history.at(-1)) store("localStorage", "history", [...history, text].slice(-historyLengthMax));
      send({ type: "line", text });
    },
  });
  const onKey = (key: string): void => {
    const endsLine = ["\r", "\n", "\r\n", "\x03"].includes(key);
    if (endsLine) editor.erase();
    isMuted = endsLine;
    editor.input(key);
    isMuted = false;
    if (endsLine) editor.prompt(lastLine);
  };
  let wasRaw = false;
  screen.write = (output) => {
    const isRaw = reported(`terminal${terminal}`)?.isRaw ?? false;
    const text = lastLine + output;
    const cleared = text.lastIndexOf(clearScreen);
    const end = isRaw ? text.length : Math.max(text.lastIndexOf("\n") + 1, cleared < 0 ? 0 : cleared + clearScreen.length);
    if (!wasRaw) editor.erase();
    xterm.write(text.slice(0, end));
    lastLine = text.slice(end);
    if (!isRaw) editor.prompt(lastLine);
    wasRaw = isRaw;
  };
  screen.reset = () => {
    lastLine = "";
    xterm.write("\x1bc");
  };
  xterm.options.convertEol = true;
  xterm.onData((keys) => {
    if (wasRaw) send({ type: "keys", text: keys });
    // A pasted tab must not complete.
    else for (const key of splitKeys(keys.length > 1 ? keys.replaceAll("\t", "  ") : keys)) onKey(key);
  });
  // Also for a command that a button entered, but not for one in the other terminal.
  const ownCount = computed(() => reported("actions")?.filter(({ input }) => isInSecondTerminal(input) === (terminal === 2)).length);
  effect(() => void (ownCount.value && xterm.scrollToBottom()));
  screen.write(screen.early);
  if (terminal === 2 && focusedTerminal.peek() === 2) xterm.focus();
}
