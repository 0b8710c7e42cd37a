import { spawnSync } from "node:child_process";
import { v8FlagsOf } from "./v8-flags.js";

it("names only flags that this Node.js starts with", () => {
  const flags = v8FlagsOf(["store", "kubelet", "runtime", "helper"]);
  expect(spawnSync(process.execPath, [...flags, "--print", "1"], { encoding: "utf8" })).toMatchObject({ stdout: "1\n", stderr: "" });
});
