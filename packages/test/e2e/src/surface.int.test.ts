// The check of the public surface in `npm run verify` reports each kind of break, and nothing that is still there.
import { pathToFileURL } from "node:url";
import { repository } from "./lab.js";

it("reports released names that are gone or hidden", async () => {
  const { findBreaks, readSurface } = await import(pathToFileURL(`${repository}scripts/dist/surface/names.js`).href);
  const released = new Map([
    ["@lenj/client", ["createApiClient", "gone"]],
    ["@lenj/client ApiError", ["reason", "gone"]],
    ["lenj up", ["--nodes", "--gone"]],
    ["lenj gone", []],
    ["lenj complete", []],
    ["lenj-dns", ["--kubeconfig", "--gone"]],
    ["environment variable", ["LENJ_STATE", "LENJ_GONE"]],
    ["key of experiment files", ["load.requests.port", "load.gone"]],
  ]);
  expect(findBreaks(released, await readSurface())).toEqual([
    "@lenj/client gone",
    "@lenj/client ApiError gone",
    "lenj up --gone",
    "lenj gone",
    "lenj complete",
    "lenj-dns --gone",
    "environment variable LENJ_GONE",
    "key of experiment files load.gone",
  ]);
}, 120_000);
