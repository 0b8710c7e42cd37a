// Compose labs, in a Docker engine of the test's own. The steps are in deploy/test.sh.
import { describeNeeding, noteCommand } from "@lenj/base/testing";
import { e2eNeeds, repository, run } from "./lab.js";

describeNeeding(
  [...e2eNeeds, "docker", "compose", "busybox", "chromium", "curl", "etcdctl", "strace", "procps", "fuse", "redis"],
  "a Compose lab",
  () => {
    it("runs as containers of a docker engine", async () => {
      // On SIGTERM, the script removes its engine.
      const { code, stdout, stderr } = await run("timeout", ["--kill-after=60", "1080", "sh", `${repository}deploy/test.sh`], {
        timeoutMs: 1_145_000,
      });
      if (code !== 0) throw new Error(`deploy/test.sh exited with ${code}\n${stderr}\n--- steps\n${stdout}`);
      for (const command of stdout.match(/(?<=^ran: ).*/gm) ?? []) noteCommand(command);
      expect(stdout.trim().split("\n").at(-1)).toBe("docker-compose lab: passed");
    }, 1_150_000);
  },
);
