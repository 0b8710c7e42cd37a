import { chmodSync, mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { temporaryDirectory } from "@lenj/base/testing";
import { surveyEtc } from "./host-etc.js";

it("chooses the smallest entries that fit into a few MB, whatever their names, and finds the secrets among them", () => {
  const etc = temporaryDirectory();
  const sizes = {
    passwd: 100,
    shadow: 100,
    "ssl/certs/all.pem": 300_000,
    "ssl/private/key": 100,
    "skel/.rustup/rustc": 800e6,
    "vendor.db": 20e6,
    a: 4e6,
    b: 5e6,
  };
  for (const [path, size] of Object.entries(sizes)) {
    mkdirSync(dirname(`${etc}/${path}`), { recursive: true });
    writeFileSync(`${etc}/${path}`, "");
    truncateSync(`${etc}/${path}`, size);
    for (let part = `${etc}/${path}`; part !== etc; part = dirname(part)) chmodSync(part, 0o755);
  }
  chmodSync(`${etc}/shadow`, 0o640);
  chmodSync(`${etc}/ssl/private`, 0o710);
  const { small, large, secret } = surveyEtc(etc);
  const names = (paths: readonly string[]) => paths.map((path) => basename(path)).sort();
  expect([small, large, secret].map(names)).toEqual([
    ["a", "passwd", "shadow", "ssl"],
    ["b", "skel", "vendor.db"],
    ["private", "shadow"],
  ]);
});
