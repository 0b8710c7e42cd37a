// Part of the quick run: every server of a lab depends on the process backend's agent, whatever package changes it.
import { ProcessLab } from "./process-lab.js";

it("starts a lab of the process backend, which serves its node", async () => {
  const lab = new ProcessLab();
  try {
    await lab.start();
    expect(await lab.get("/api/v1/nodes/node-1/proxy/healthz")).toBe("ok");
  } finally {
    await lab.close();
  }
}, 300_000);
