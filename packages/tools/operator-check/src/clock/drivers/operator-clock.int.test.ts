import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { describeNeeding } from "@lenj/base/testing";
import { OperatorProcess } from "../../drivers/operator-process.js";
import { OperatorClock } from "./operator-clock.js";

const directory = mkdtempSync(join(tmpdir(), "lenj-clock-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The program prints the wall clock in seconds, sleeps for an hour, and prints it again. Returns the difference, and the time skipped. */
async function sleepThrough(argv: string[]): Promise<number[]> {
  const lines: string[] = [];
  const child = new OperatorProcess({ argv, env: process.env, cwd: directory }, (line) => lines.push(line));
  const clock = new OperatorClock(undefined);
  try {
    while (lines.length < 2 && child.exit === undefined) {
      await sleep(2);
      const { isRunnable, threads } = child.observeUsage();
      if (isRunnable || lines.length !== 1 || (await clock.probe(threads)) || (await clock.endOverdueWaits(threads))) continue;
      clock.skip(threads, 600);
      expect(clock.problem).toBeUndefined();
    }
  } finally {
    await child.kill();
  }
  expect(lines).toEqual([expect.stringMatching(/^\d+/), expect.stringMatching(/^\d+/)]);
  return [Number(lines[1]) - Number(lines[0]), clock.skippedMs / 1_000];
}

function itSleeps(name: string, argv: () => string[]): void {
  it(`ends ${name} after its time, and not before`, async () => {
    const [slept = 0, skipped = 0] = await sleepThrough(argv());
    expect(slept).toBeGreaterThanOrEqual(3_600);
    expect(skipped).toBeLessThanOrEqual(4_800);
  }, 120_000);
}

describeNeeding(["linuxX64"], "a clock that skips", () => {
  const print = "require('fs').writeSync(1, Date.now() / 1000 + '\\n');";
  itSleeps("a timer of Node.js", () => [process.execPath, "-e", `setTimeout(() => { ${print} }, 3600e3); ${print}`]);

  describeNeeding(["python"], "in Python", () => {
    for (const wait of [
      "time.sleep(3600)",
      "threading.Event().wait(3600)",
      "select.select([os.pipe()[0]], [], [], 3600)[0] and exit(1)",
      "select.poll().poll(3600_000)",
      "asyncio.run(asyncio.sleep(3600))",
      "subprocess.run(['sleep', '3600'])",
    ])
      itSleeps(wait, () => [
        "python3",
        "-uc",
        `import asyncio, os, select, subprocess, threading, time; print(time.time()); ${wait}; print(time.time())`,
      ]);

    it.each([
      ["uses a timerfd", "libc.timerfd_create(1, 0)", /timerfd/],
      ["has a child that a debugger holds", "os.fork() and time.sleep(3600); libc.ptrace(0, 0, 0, 0)", /ptrace was refused/],
    ])("refuses a program that %s", async (_, code, problem) => {
      let isReady = false;
      const argv = ["python3", "-uc", `import ctypes, os, time; libc = ctypes.CDLL(None); ${code}; print(); time.sleep(3600)`];
      const child = new OperatorProcess({ argv, env: process.env, cwd: directory }, () => (isReady = true));
      const clock = new OperatorClock(undefined);
      try {
        while (!isReady || child.observeUsage().isRunnable) await sleep(2);
        const { threads } = child.observeUsage();
        while (await clock.probe(threads));
        clock.hasOtherConnection(threads, 0);
        expect(clock.problem).toMatch(problem);
      } finally {
        await child.kill();
      }
    });
  });

  describeNeeding(["go"], "in Go", () => {
    itSleeps("time.Sleep", () => {
      const main = "func main() { println(time.Now().Unix()); time.Sleep(time.Hour); println(time.Now().Unix()) }";
      writeFileSync(join(directory, "main.go"), `package main\nimport "time"\n${main}\n`);
      return ["sh", "-c", "go build -o sleeper main.go && exec ./sleeper"];
    });
  });
});
