import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LocalPaths } from "../controller-context.js";
import { openLocalPaths } from "./local-paths.js";

let root: string;
let paths: LocalPaths;
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/local-paths-`);
  for (const directory of ["own/var", "a,b=c"]) mkdirSync(`${root}/${directory}`, { recursive: true });
  paths = openLocalPaths(`${root}/{node}`, [`mounted=${root}/a,b=c`, "read-only="]);
});
afterEach(() => rmSync(root, { recursive: true }));

it.each([
  ["own", "own/var/local-path-provisioner"],
  ["mounted", "a,b=c"],
])("creates a directory for all users on the node %s, and removes it", async (node, directory) => {
  await paths.create(node, "shop/data");
  expect(statSync(`${root}/${directory}/shop/data`).mode & 0o777).toBe(0o777);
  await paths.remove(node, "shop/data");
  expect(readdirSync(`${root}/${directory}/shop`)).toEqual([]);
});

it("writes nothing for a fake node, and refuses a read-only mount", async () => {
  await paths.create("fake", "data");
  expect(existsSync(`${root}/fake`)).toBe(false);
  await expect(paths.create("read-only", "data")).rejects.toThrow("read-only file system");
});

it("follows no link out of the node", async () => {
  mkdirSync(`${root}/outside/kept`, { recursive: true });
  symlinkSync(`${root}/outside`, `${root}/own/var/local-path-provisioner`);
  await expect(paths.create("own", "new")).rejects.toThrow("symbolic link");
  await expect(paths.remove("own", "kept")).rejects.toThrow("symbolic link");
  expect(readdirSync(`${root}/outside`)).toEqual(["kept"]);
});
