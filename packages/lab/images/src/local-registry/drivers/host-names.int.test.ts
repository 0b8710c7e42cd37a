import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { loopbackPortOf } from "./host-names.js";

it("knows the usual names of loopback, and those that the hosts file gives 127.0.0.1", () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-hosts-`);
  const portsOf = (names: string, file = "hosts") => names.split(" ").map((name) => loopbackPortOf(name, `${directory}/${file}`));
  try {
    writeFileSync(`${directory}/hosts`, "127.0.0.1\tkind-registry Other.test # note\n# 127.0.0.1 old\n127.0.0.10 ten\n192.0.2.1 far\n");
    expect(portsOf("localhost:1 a.localhost:2 kind-registry:3 OTHER.test:4")).toEqual(["1", "2", "3", "4"]);
    expect(new Set(portsOf("note:1 old:1 ten:1 far:1 registry:1 kind-registry.test:1 kind-registry :1"))).toEqual(new Set([undefined]));
    expect(portsOf("localhost:1 kind-registry:3", "missing")).toEqual(["1", undefined]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
