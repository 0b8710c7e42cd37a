// Programs that the starter runs, with the real launcher.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Program } from "@lenj/syscalls";
import { emitFailureReport, emitStartedReport } from "../../core/launch/reports.js";
import { LaunchError, Launcher } from "./launcher.js";

const architecture = process.arch === "arm64" ? "arm64" : "x64";
let directory: string;
let launcher: Launcher;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "lenj-starter-"));
  launcher = new Launcher(directory, architecture);
});

afterEach(() => {
  launcher.close();
  rmSync(directory, { recursive: true, force: true });
});

/** Says that it has started, and waits for a signal. */
function waiting() {
  const program = new Program(architecture);
  const pid = program.variable();
  program.call("getpid", [], { into: pid });
  emitStartedReport(program, pid);
  program.call("close", [3]);
  program.call("ppoll", [0, 0, 0, 0, 8]);
  program.call("exit_group", [0]);
  return program.assemble();
}

it("tells of each of many programs what it reported, and when it has ended", async () => {
  const shims = await Promise.all(Array.from({ length: 50 }, () => launcher.startShim(waiting())));
  expect(new Set(shims.map(({ pid }) => pid)).size).toBe(50);
  for (const { pid, shimPID } of shims) expect(pid).toBe(shimPID);
  for (const { shimPID } of shims) process.kill(shimPID, "SIGTERM");
  expect(new Set(await Promise.all(shims.map(({ ended }) => ended)))).toEqual(new Set([true]));
});

it("names the call that failed", async () => {
  const program = new Program(architecture);
  const failed = program.label();
  program.failure = failed;
  program.call("chdir", [program.text("/nowhere")], { note: "/nowhere" });
  program.place(failed);
  emitFailureReport(program, 1);
  await expect(launcher.startShim(program.assemble())).rejects.toEqual(new LaunchError("chdir /nowhere", 2));
});

it("is made again when it was killed, and what it had started goes on", async () => {
  const { shimPID } = await launcher.startShim(waiting());
  const program = new Program(architecture);
  const parent = program.variable();
  program.call("getppid", [], { into: parent });
  program.call("kill", [parent, 9]);
  program.call("exit_group", [0]);
  // Whether its last news or its end is heard of first is chance.
  await expect(launcher.startShim(program.assemble())).rejects.toThrow(/the starter exited with SIGKILL|shim exited before/);
  const { shimPID: next } = await launcher.startShim(waiting());
  for (const pid of [shimPID, next]) process.kill(pid, "SIGTERM");
});
