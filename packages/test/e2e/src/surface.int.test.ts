// The check of the public surface in `npm run verify` reports each kind of break, and nothing that is still there.
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { transform } from "esbuild";
import { repository, run } from "./lab.js";

it("reports released names that are gone", async () => {
  const { findBreaks } = await import(pathToFileURL(`${repository}scripts/dist/surface/compare.js`).href);
  const breaks = await findBreaks([
    ["export", "@lenj/base TaskGroup", ["value", "type/0", ".close", ".gone"]],
    ["export", "@lenj/base Clock", ["value"]],
    ["export", "@lenj/base Gone", ["value"]],
    ["export", "@lenj/gone anything", ["value"]],
    ["command", "lenj up", ["--nodes", "--gone"]],
    ["command", "lenj gone", []],
    ["flags", "dns", ["--kubeconfig", "--gone"]],
    ["flags", "store", ["--data-dir", "--gone"]],
    ["names", "environment variable", ["LENJ_STATE", "LENJ_GONE"]],
    ["names", "key of experiment files", ["load.requests.port", "load.gone"]],
  ]);
  expect(breaks.map((line: string) => line.split(":")[0])).toEqual([
    "lenj up --gone is gone",
    "lenj gone is gone",
    "lenj-dns --gone is gone",
    "lenj-store --gone is gone",
    "environment variable LENJ_GONE is gone",
    "key of experiment files load.gone is gone",
    "@lenj/base TaskGroup.gone",
    "@lenj/base Clock",
    "@lenj/base Gone",
    "@lenj/gone anything",
  ]);
}, 120_000);

it.each(["21468de", "231f52e", "aaeec7b7"])(
  "compiles a program that was written for %s",
  async (release) => {
    const options = ["--ignoreConfig", "--noEmit", "--strict", "--module", "nodenext", "--types", "node", "--skipLibCheck"];
    const program = `packages/test/e2e/testdata/programs/${release}.mts`;
    expect(await run(`${repository}node_modules/.bin/tsc`, [...options, program])).toMatchObject({ code: 0, stdout: "" });
  },
  120_000,
);

it("runs the program that was written for aaeec7b7", async () => {
  const { code } = await transform(readFileSync(`${repository}packages/test/e2e/testdata/programs/aaeec7b7.mts`), { loader: "ts" });
  expect(await run(process.execPath, ["--input-type=module"], { input: code })).toEqual({
    code: 0,
    stdout: "1 linearizable violation\n",
    stderr: "",
  });
});

it.each([
  ["store/dist/main.js", "lenj-store"],
  ["dns/dist/main.js", "lenj-dns"],
  ["apiserver/dist/main.js", "lenj-apiserver"],
  ["lab/dist/deploy.js", "credentials"],
  ["lab/dist/main.js", "Usage: lenj"],
  ["cli/dist/main.js", "Usage: lenj"],
])("runs packages/%s, as released manuals and Compose files name it", async (path, text) => {
  expect(await run(process.execPath, [`packages/${path}`, "--help"])).toMatchObject({ code: 0, stdout: expect.stringContaining(text) });
});
