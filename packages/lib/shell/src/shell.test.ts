import { setImmediate as settle } from "node:timers/promises";
import { ManualClock } from "@lenj/base/testing";
import { MemoryFiles } from "./files.js";
import { Pipe } from "./pipe.js";
import { Shell } from "./shell.js";
import { terminalCommands } from "./terminal-commands.js";

function start(script: string) {
  const [clock, stdin, controller] = [new ManualClock(), new Pipe(), new AbortController()];
  const seen = { output: "", terminate() {} };
  const write = (text: string) => void (seen.output += text);
  const exited = new Shell({ files: new MemoryFiles(), commands: terminalCommands, clock }).run(script, {
    stdin,
    stdout: write,
    stderr: write,
    signal: controller.signal,
    terminal: { setRawMode() {} },
    onTerminate: (handler) => void (seen.terminate = handler),
  });
  const type = async (...inputs: string[]) => {
    for (const keys of inputs) await settle(stdin.write(keys));
  };
  const advance = async (ms: number) => {
    await settle();
    await settle(clock.advance(ms));
  };
  return Object.assign(seen, { exited, type, advance, interrupt: () => controller.abort() });
}

it("lets time pass in an endless loop, and stops when interrupted", async () => {
  const run = start("while true; do :; done");
  await run.advance(100);
  run.interrupt();
  expect(await run.exited).toBe(130);
});

it("runs a trap after the foreground command, but at once during wait", async () => {
  const [sleeping, waiting] = [start("trap 'date; exit 7' TERM; sleep 5"), start("trap 'exit 8' TERM; sleep infinity & wait")];
  await settle();
  for (const run of [sleeping, waiting]) run.terminate();
  expect(await waiting.exited).toBe(8);
  await sleeping.advance(5_000);
  expect([await sleeping.exited, sleeping.output]).toEqual([7, "Thu Jan  1 00:00:05 UTC 2026\n"]);
});

it("follows a file that does not exist yet", async () => {
  const run = start("tail -F log & sleep 1; echo one >> log; sleep 1; echo two >> log");
  for (let second = 0; second < 3; second++) await run.advance(1_000);
  expect(run.output).toBe("one\ntwo\n");
});

it("repeats a command under watch until it is interrupted", async () => {
  const run = start("watch -n 5 'echo x >> log; wc -l < log'");
  await run.advance(5_000);
  run.interrupt();
  const title = "\x1b[H\x1b[2JEvery 5.0s: echo x >> log; wc -l < log\n\n";
  expect([await run.exited, run.output]).toEqual([130, `${title}1\n${title}2\n`]);
});

it("lets jq print each value of a stream as soon as it is complete", async () => {
  const run = start("jq .a");
  await run.type('{"a": "}', '"}{"a"');
  expect(run.output).toBe('"}"\n');
  await run.type(": 2}");
  expect(run.output).toBe('"}"\n2\n');
  run.interrupt();
});

it("edits, continues, recalls and interrupts lines on a terminal", async () => {
  const run = start("sh > /dev/null; cat log");
  await run.type("cho ax\x7f >> log\x01e\r", "\x1b[A\r", "cat >> log <<E\rb\rE\r", "sleep 9; echo no >> log\r", "\x03");
  await run.type("echo 'no\r", "\x03", "cat >> log\r", "c\r", "\x04", "echo d >> log\r", "\x04");
  expect([await run.exited, run.output]).toEqual([0, "a\na\nb\nc\nd\n"]);
});

it.each([
  ["\uFEFFecho a\r\necho b\r\n", "a\nb\n"],
  ["echo a\nfi", 'sh: 2: Syntax error: "fi" unexpected (expecting a command)\n'],
  ["echo . ./self > self; . ./self", "sh: More than 100 nested calls of eval or source\n"],
  ["f() { :; }", "sh: This shell does not support functions\n"],
  ["jq -n 'splits(1)'", "jq: error: splits/1 is not defined, or this jq does not support it\n"],
  ["echo NAME READY | jq .", 'jq: parse error: the input is not JSON: "NAME"\n'],
  ["seq 2 | less", "1\n2\n"],
  ["awk '{print > 1}'", "awk: syntax error at >, or this awk does not support it\n"],
  ["awk 'BEGIN {for (i = 0; 1; i++) n++}'", "awk: a loop can have at most 100000 iterations\n"],
  ["echo 7 | grep '\\d'", "grep: invalid or unsupported regular expression: \\d\n"],
  ["echo a | grep '[[:word:]]'", "grep: invalid or unsupported regular expression: [[:word:]]\n"],
  ["echo 'a,f' | grep -o '[[:punct:]][[:xdigit:]]'", ",f\n"],
  ["echo 7d | grep -o '[\\d]'", "d\n"],
  ["echo aab | grep -Eo 'a{,2}b'", "aab\n"],
  ["grep -P a", "grep: option -P is not supported\n"],
  ["echo ./self > self; ./self", "sh: more than 100 nested shells\n"],
  ["constructor", "sh: constructor: not found\n"],
])("%j prints %j", async (script, output) => {
  const run = start(script);
  await run.exited;
  expect(run.output).toBe(output);
});
