// The launcher's machine code for arm64, on whatever host this is: by QEMU's user mode (Debian package qemu-user).
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeNeeding } from "@lenj/base/testing";
import { encodeLauncher, Program, SIGCHLD, WAIT_ALL_CHILDREN } from "@lenj/syscalls";
import { decodeReport, emitFailureReport, emitStartedReport, reportBytes } from "../../core/launch/reports.js";

const emulator = "qemu-aarch64";

describeNeeding(["qemuUser"], "the launcher on arm64", () => {
  let directory: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), "lenj-arm64-"));
    writeFileSync(join(directory, "launcher"), encodeLauncher("arm64"));
    chmodSync(join(directory, "launcher"), 0o755);
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  const run = (program: Program) => {
    const assembled = program.assemble();
    writeFileSync(join(directory, "program"), assembled.image);
    const files = [join(directory, "launcher"), join(directory, "program")];
    const { status, output } = spawnSync(emulator, files, { stdio: ["ignore", "pipe", "pipe", "pipe"] });
    const [, stdout, , reports] = output as unknown as (Buffer | null)[];
    const report = (reports?.length ?? 0) < reportBytes ? undefined : decodeReport((reports as Buffer).subarray(0, reportBytes));
    return { status, text: stdout?.toString(), report, assembled };
  };

  it("makes calls, counts, compares, forks and waits", () => {
    const program = new Program("arm64");
    const [left, pid] = [program.variable(3), program.variable()];
    const [again, end, child, right] = [program.label(), program.label(), program.label(), program.label()];
    program.place(again);
    program.jumpIfEqual(left, 0, end);
    program.call("write", [1, program.text("x"), 1]);
    program.add(left, -1);
    program.jump(again);
    program.place(end);
    program.call("clone", [SIGCHLD, 0, 0, 0, 0], { into: pid });
    program.jumpIfEqual(pid, 0, child);
    const status = program.buffer(8);
    program.call("wait4", [pid, status, WAIT_ALL_CHILDREN, 0]);
    program.jumpIfEqual32(status, 5 << 8, right);
    program.call("exit_group", [1]);
    program.place(right);
    emitStartedReport(program, pid);
    program.call("exit_group", [0]);
    program.place(child);
    program.call("exit_group", [5]);
    expect(run(program)).toMatchObject({ status: 0, text: "xxx", report: { kind: "started" } });
  });

  it("names the call that failed", () => {
    const program = new Program("arm64");
    const failed = program.label();
    program.failure = failed;
    program.call("chdir", [program.text("/nowhere")], { note: "/nowhere" });
    program.place(failed);
    emitFailureReport(program, 3);
    const { status, report, assembled } = run(program);
    expect([status, report]).toMatchObject([3, { kind: "failed", errno: 2 }]);
    expect(report?.kind === "failed" && assembled.describe(report.recordAddress)).toBe("chdir /nowhere");
  });
});
