// Runs a client's command in a container, with a pseudoterminal if the client requests one.
import type { ExecRequest } from "@lenj/client/raw/transport";
import { childController } from "@lenj/shell/cancellation";
import { LineEditor } from "@lenj/shell/line-editor";
import { Pipe } from "@lenj/shell/pipe";
import { inputOf } from "@lenj/shell/process";
import type { Container } from "./container.js";

const interruptedCode = 130;

export async function execIn(
  container: Container,
  request: Omit<ExecRequest, "namespace" | "pod" | "signal">,
  signal: AbortSignal = new AbortController().signal,
): Promise<number> {
  const { command, tty, stdin = inputOf("") } = request;
  // Background jobs outlive the command, even if the client aborts afterwards.
  const killer = new AbortController();
  const session = childController(signal);
  const kill = (): void => killer.abort();
  signal.throwIfAborted();
  session.signal.addEventListener("abort", kill);
  const output = (write: (text: string) => void) => (text: string) => {
    if (!session.signal.aborted) write(tty ? text.replace(/\r?\n/g, "\r\n") : text);
  };
  const [stdout, stderr] = [output(request.stdout), output(tty ? request.stdout : request.stderr)];

  const typed = new Pipe();
  const editor = new LineEditor({
    write: stdout,
    onLine: (line) => typed.write(`${line}\n`),
    onInterrupt: () => killer.abort("SIGINT"),
    onEnd: typed.end,
  });
  let isRaw = !tty;
  const terminal = {
    setRawMode: (mode: boolean): void => {
      isRaw = mode;
    },
  };
  const forwardInput = async (): Promise<void> => {
    for await (const keys of stdin) {
      if (session.signal.aborted) break;
      if (isRaw) typed.write(keys);
      else editor.input(keys);
    }
  };
  try {
    const exited = container.exec(command, { stdin: typed, stdout, stderr, terminal: tty ? terminal : undefined }, killer);
    forwardInput().then(typed.end, typed.end);
    const code = await exited;
    signal.throwIfAborted();
    return killer.signal.reason === "SIGINT" ? interruptedCode : code;
  } finally {
    session.signal.removeEventListener("abort", kill);
    session.abort();
  }
}
