// A host that forbids namespaces and has no Docker still gets a cluster.
import { itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { Lab, lenjProgram, run } from "./lab.js";

itNeeding(
  ["userNamespaces", "ip", "nft"],
  "lenj up falls back to the process backend, and says what the host lacks",
  async () => {
    const directory = temporaryDirectory();
    const lab = new Lab(`${directory}/lab`);
    const forbidding = ["--map-root-user", "sh", "-ec", 'echo 0 > /proc/sys/user/max_net_namespaces; exec "$@"', "sh"];
    const up = (...flags: string[]) =>
      run("unshare", [...forbidding, process.execPath, lenjProgram, "--state", lab.state, "up", "--compact", "--nodes=1", ...flags], {
        env: { ...process.env, DOCKER_HOST: `unix://${directory}/absent.sock` },
      });
    try {
      expect(await up("--backend=namespaces")).toMatchObject({ code: 1, stderr: expect.stringContaining("This host lacks namespaces") });
      expect(await up()).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/This host lacks namespaces .*\n.* Fix: .*\n.* using the process backend[\s\S]*lab is ready/),
      });
    } finally {
      await lab.down();
    }
  },
  240_000,
);
