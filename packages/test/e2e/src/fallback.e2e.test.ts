// A host that forbids namespaces and has no Docker. Nothing may succeed there that did not run, unless the user asks for fake nodes.
import { existsSync, readdirSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { describeNeeding, temporaryDirectory } from "@lenj/base/testing";
import { eventually, Lab, lenjProgram, run } from "./lab.js";

describeNeeding(["userNamespaces", "ip", "nft", "kubectl"], "on a host that cannot run containers", () => {
  const forbidding = ["--map-root-user", "sh", "-ec", 'echo 0 > /proc/sys/user/max_net_namespaces; exec "$@"', "sh"];
  const runThere = (lab: Lab, ...command: string[]) =>
    run("unshare", [...forbidding, process.execPath, ...command], {
      env: { ...process.env, LENJ_STATE: lab.state, DOCKER_HOST: `unix://${lab.state}.absent.sock` },
    });

  it.each([["up"], ["fixture"]])("lenj %s fails, and names the fix and the process backend", async (command) => {
    const lab = new Lab(`${temporaryDirectory()}/lab`);
    expect(await runThere(lab, lenjProgram, command)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/This host lacks namespaces .*\nFix: [\s\S]*--backend process/),
    });
    expect(existsSync(lab.state)).toBe(false);
  });

  it("npm start gives a control plane in which only the examples run, until the user asks for fake nodes", async () => {
    const lab = new Lab(`${temporaryDirectory()}/lab`);
    const phases = async () => (await lab.must(["get", "pods", "-o", "jsonpath={.items[*].status.phase}"])).split(" ");
    const phaseOfJob = () => lab.must(["get", "pods", "-l", "job-name=fails", "-o", "jsonpath={.items[*].status.phase}"]);
    try {
      expect(await runThere(lab, lenjPath("scripts/start.mjs"), "--compact", "--nodes=2")).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/This host lacks namespaces [\s\S]*lab is ready\n.*other pods stay Pending/),
      });
      const pods = [
        "deployment",
        "job",
        "statefulset",
        "database",
        "autoscaler",
        "log-agent",
        "pod",
        "probes",
        "sidecar",
        "native-sidecar",
      ];
      const names = [...pods, "configmap", "secret", "pod-with-config"].map((name) => `${name}.yaml`);
      expect(readdirSync(lenjPath("examples"))).toEqual(expect.arrayContaining(names));
      await lab.must(["apply", ...names.flatMap((name) => ["-f", lenjPath(`examples/${name}`)])]);
      await lab.must(["rollout", "status", "deployment/web", "--timeout=120s"]);
      await eventually("the examples to run", async () => !(await phases()).includes("Pending"), 120_000);
      expect(await lab.must(["get", "events"])).not.toContain("cannot run containers");

      await lab.must(["create", "job", "fails", "--image=lenj.local/web:1", "--", "false"]);
      await eventually("the event", async () => (await lab.must(["get", "events"])).includes("this lab cannot run containers"), 60_000);
      expect(await phaseOfJob()).toBe("Pending");

      await lab.mustLenj("down");
      expect(await lab.mustLenj("up")).toContain("other pods stay Pending");
      await lab.mustLenj("down");
      expect(await lab.mustLenj("up", "--backend=process")).toContain("no container runs");
      await eventually("the Job to be simulated", async () => (await phaseOfJob()) === "Succeeded", 120_000);
    } finally {
      await lab.down();
    }
  }, 400_000);
});
