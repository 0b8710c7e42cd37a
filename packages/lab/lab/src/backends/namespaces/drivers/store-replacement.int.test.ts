import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LabConfig, LabPaths } from "../../../topology/config.js";
import { StoreReplacement } from "./store-replacement.js";

let state: string;
beforeEach(() => {
  state = mkdtempSync(`${tmpdir()}/lenj-replicas-`);
});
afterEach(() => rmSync(state, { recursive: true, force: true }));

const open = (storeReplicas = 3): StoreReplacement =>
  new StoreReplacement({ storeReplicas } as LabConfig, { state, hosts: `${state}/hosts`, pki: `${state}/pki` } as LabPaths);
const fill = (name: string): void => {
  mkdirSync(`${state}/hosts/${name}/member`, { recursive: true });
  writeFileSync(`${state}/hosts/${name}/member/identity.json`, "{}");
};
const flagOf = (name: string): string | undefined =>
  open()
    .argsOf({ name, kind: "store", args: ["--initial-cluster-state=new"] })[0]
    ?.split("=")[1];

it("a replica founds the cluster only until there was a leader, unless nobody has data any more", () => {
  fill("store-1");
  // A first start that was cut short: the others have founded nothing yet.
  expect(flagOf("store-2")).toBe("new");
  open().markFounded();
  expect(["store-1", "store-2"].map(flagOf)).toEqual(["new", "existing"]);
  rmSync(`${state}/hosts`, { recursive: true });
  expect(flagOf("store-2")).toBe("new");
});

it("only a replica with peers can be replaced", async () => {
  const process = { stop: () => Promise.reject(new Error("not to be stopped")), start: () => {} };
  await expect(open().run("dns-1", process)).rejects.toThrow("Cannot replace dns-1: only store replicas are replaced");
  await expect(open(1).run("store-1", process)).rejects.toThrow("it is the only replica, and nobody else has its data");
});
