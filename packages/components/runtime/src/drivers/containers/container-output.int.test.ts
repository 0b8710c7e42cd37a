// A shim that an earlier version of the runtime started leaves the container's own pipes to be read.
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@lenj/base";
import { eventually } from "@lenj/base/testing";
import { ContainerOutput } from "./container-output.js";

it("reads the plain pipes of containers that are older than this runtime", async () => {
  const directory = mkdtempSync(join(tmpdir(), "lenj-output-"));
  try {
    const [stdout, stderr, logPath] = ["stdout", "stderr", "0.log"].map((name) => join(directory, name)) as [string, string, string];
    execFileSync("mkfifo", [stdout, stderr]);
    // Opened for both ways, as such a shim has them: the reader may come later.
    const shim = spawn("sh", ["-c", `exec 3<>${stdout} 4<>${stderr}; echo one >&3; echo two >&4; printf three >&3; read x`]);
    const output = new ContainerOutput({
      logPath,
      journalPath: join(directory, "journal"),
      outputPipe: join(directory, "output"),
      answersPipe: join(directory, "output-answers"),
      plainPipes: [
        ["stdout", stdout],
        ["stderr", stderr],
      ],
      logger: silentLogger,
      now: () => 0n,
    });
    await eventually("the output", () => output.takenBytes >= "one\ntwo\nthree".length);
    shim.stdin.end();
    await output.drained;
    expect(readFileSync(logPath, "utf8").split("\n").sort()).toEqual(
      ["", "1970-01-01T00:00:00Z stderr F two", "1970-01-01T00:00:00Z stdout F one", "1970-01-01T00:00:00Z stdout P three"].sort(),
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
