// The sh command: runs a script, or reads commands from a terminal.
import { childController, untilAborted } from "../cancellation.js";
import { resolvePath } from "../files.js";
import { LineEditor } from "../line-editor.js";
import { LineReader, Pipe } from "../pipe.js";
import { type Command, type Process, readAll } from "../process.js";
import { Shell } from "../shell.js";

/** Stops a script that runs itself. */
const nestingMax = 100;

export const sh: Command = (caller) => runShell(caller, "set +B");

/** The same shell, with brace expansion. */
export const bash: Command = (caller) => runShell(caller, "set -B");

async function runShell(caller: Process, setUp: string): Promise<number> {
  const operands = [...caller.args];
  let letters = "";
  while (operands[0]?.startsWith("-")) letters += operands.shift()?.slice(1);
  const level = (Number(caller.env["SHLVL"]) || 0) + 1;
  if (level > nestingMax) throw new Error(`more than ${nestingMax} nested shells`);
  const readFile = (path: string | undefined): string | undefined => path && caller.files.read(resolvePath(caller.cwd, path));
  const script = letters.includes("c") ? (operands.shift() ?? "") : readFile(operands[0]);
  const shell = new Shell({ ...caller, env: { ...caller.env, SHLVL: String(level) }, positional: operands.length > 0 ? operands : ["sh"] });
  const options = letters.replace(/[cil-]/g, "");
  if ((await shell.run(options === "" ? setUp : `${setUp} -${options}`, caller)) !== 0) return 2;
  if (script === undefined && caller.terminal !== undefined) return await interact(shell, caller);
  return await shell.run(script ?? (await readAll(caller.stdin)), caller);
}

async function interact(shell: Shell, caller: Process): Promise<number> {
  let typed = new Pipe();
  let input = new LineReader(typed);
  let foreground = childController(caller.signal);
  const editor = new LineEditor({
    write: (text) => caller.stdout(text.replaceAll("\r\n", "\n")),
    onLine: (line) => typed.write(`${line}\n`),
    onInterrupt: () => foreground.abort(),
    onEnd: () => {
      // This ends the input of the current reader only.
      typed.end();
      typed = new Pipe();
    },
  });
  let isConnected = true;
  let isOpen = true;
  const forwardKeys = async (): Promise<void> => {
    for await (const keys of caller.stdin) {
      if (!isOpen) break;
      editor.input(keys);
    }
  };
  const disconnect = (): void => {
    isConnected = false;
    typed.end();
  };
  /** Empty at the end of the input. */
  const readScript = async (start = ""): Promise<string> => {
    editor.prompt(start === "" ? "# " : "> ");
    const line = await untilAborted(foreground.signal, input.readLine());
    return line === "" || shell.isComplete(start + line) ? start + line : await readScript(start + line);
  };

  caller.terminal?.setRawMode(true);
  forwardKeys().then(disconnect, disconnect);
  let status = 0;
  while (!shell.hasExited && !caller.signal.aborted) {
    const source = typed;
    const script = await readScript().catch(() => undefined);
    if (script === "") break;
    if (script !== undefined) status = await shell.run(script, { ...caller, stdin: input, terminal: undefined, signal: foreground.signal });
    if (foreground.signal.aborted) foreground = childController(caller.signal);
    if (source !== typed && isConnected) input = new LineReader(typed);
  }
  isOpen = false;
  foreground.abort();
  caller.terminal?.setRawMode(false);
  return status;
}
