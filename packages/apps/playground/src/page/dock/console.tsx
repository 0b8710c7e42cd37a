// The terminal. A line is edited here, and becomes an action on Enter. The session echoes it when it reads it.
import { Terminal } from "@lenj/dashboard/page/ui/terminal";
import { LineEditor, splitKeys } from "@lenj/shell/line-editor";
import { effect } from "@preact/signals";
import type { ComponentProps } from "preact";
import { clearScreen } from "../../terminal/terminal.js";
import { completionQuery } from "../../worker/messages.js";
import { act, reported, screen, source } from "../state/simulation.js";
import { storedSignal } from "../state/storage.js";

type XTerm = Parameters<ComponentProps<typeof Terminal>["onOpen"]>[0];

const historyLengthMax = 200;
const history = storedSignal<readonly string[]>("history", []);
/** Output from before the terminal opened. */
let early = "";
screen.write = (text) => (early += text);

export const Console = () => <Terminal label="Terminal" onOpen={connect} />;

function connect(xterm: XTerm): void {
  /** The output after the last newline. The editor draws it as its prompt. */
  let lastLine = "";
  let isMuted = false;
  const editor: LineEditor = new LineEditor({
    write: (text) => isMuted || xterm.write(text),
    columns: () => xterm.cols,
    history: history.value,
    complete: (line) => source.query(completionQuery, { line }).catch(() => []),
    onInterrupt: () => act({ type: "interrupt" }),
    onEnd: () => act({ type: "eof" }),
    onLine: (text) => {
      history.value = editor.history.slice(-historyLengthMax);
      act({ type: "line", text });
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
    const isRaw = reported("terminal")?.isRaw ?? false;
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
    if (wasRaw) act({ type: "keys", text: keys });
    // A pasted tab must not complete.
    else for (const key of splitKeys(keys.length > 1 ? keys.replaceAll("\t", "  ") : keys)) onKey(key);
  });
  // Also for a command that a button entered.
  effect(() => void (reported("applied") && xterm.scrollToBottom()));
  screen.write(early);
}
