import { itNeeding } from "@lenj/base/testing";
import { Lab } from "./lab.js";
import { ProcessLab, processLabCases } from "./process-lab.js";

describe("the process backend", () => {
  let lab: ProcessLab;

  beforeAll(async () => {
    lab = new ProcessLab();
    await lab.start();
  }, 300_000);

  afterAll(() => lab.close(), 120_000);

  itNeeding(
    ["kubectl"],
    "serves kubectl",
    async () => {
      const user = new Lab(lab.state);
      await user.must(["apply", "-f", "examples/deployment.yaml"]);
      expect(await user.must(["rollout", "status", "deployment/web"])).toContain("successfully rolled out");
      expect((await user.kubectl(["logs", "deployment/web"])).stderr).toContain("runs on a fake node");
    },
    180_000,
  );

  it.each(processLabCases)("$name", ({ run }) => run(lab), 300_000);
});
