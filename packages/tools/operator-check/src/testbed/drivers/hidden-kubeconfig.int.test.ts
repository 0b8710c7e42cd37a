import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { prepareHome } from "./hidden-kubeconfig.js";

const [home, run] = [temporaryDirectory("home"), temporaryDirectory("run")];

it("gives the operator a home directory with everything but the kubeconfig", () => {
  mkdirSync(`${home}/.kube`);
  for (const name of [".kube/config", ".netrc"]) writeFileSync(`${home}/${name}`, name);
  const env = { ...process.env, ...prepareHome(run, home) };
  expect(execFileSync("sh", ["-c", "cat ~/.kube/* ~/.netrc"], { env, encoding: "utf8" })).toBe(".netrc");
});
