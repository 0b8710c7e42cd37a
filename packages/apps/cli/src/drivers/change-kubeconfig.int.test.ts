import { existsSync, lstatSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { changeKubeconfig } from "./change-kubeconfig.js";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "lenj-kubeconfig-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

it("locks a symbolic link by its own name, as kubectl does, and keeps the link", () => {
  const [target, link] = [join(directory, "target"), join(directory, "config")];
  writeFileSync(target, "");
  symlinkSync(target, link);
  writeFileSync(`${link}.lock`, "");
  expect(() => changeKubeconfig(link, () => "changed")).toThrow(`remove ${link}.lock`);
  rmSync(`${link}.lock`);
  changeKubeconfig(link, () => `locked: ${existsSync(`${link}.lock`)}`);
  expect([readFileSync(target, "utf8"), lstatSync(link).isSymbolicLink(), existsSync(`${link}.lock`)]).toEqual([
    "locked: true",
    true,
    false,
  ]);
});
