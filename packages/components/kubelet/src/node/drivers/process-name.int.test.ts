import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describeNeeding } from "@lenj/base/testing";

describeNeeding(["procps"], "the kubelet's process", () => {
  it("is found by its name, and still shows its flags", () => {
    const script = `require(${JSON.stringify(fileURLToPath(new URL("./process-name.js", import.meta.url)))}).nameProcess();
      process.stdout.write(require("node:child_process").execSync("ps -ww -o comm=,args= -p " + process.pid));`;
    const shown = execFileSync(process.execPath, ["-", "--port=1"], { input: script, encoding: "utf8" });
    expect(shown).toMatch(/^kubelet +kubelet .*--port=1/);
  });
});
