import { closeSync, openSync, readdirSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { rotateLogs } from "./rotate-logs.js";

const directory = temporaryDirectory("logs");

it("rotates a log that is still open, and no file of the user", async () => {
  writeFileSync(`${directory}/mine.log`, "the user's");
  const log = openSync(`${directory}/store-1.log`, "a");
  for (const text of ["oldest", "earlier", "new"]) {
    writeSync(log, text);
    await rotateLogs(directory, 5);
  }
  closeSync(log);
  const files = Object.fromEntries(readdirSync(directory).map((name) => [name, readFileSync(`${directory}/${name}`, "utf8")]));
  expect(files).toEqual({ "mine.log": "the user's", "store-1.log": "new", "store-1.log.1": "earlier" });
});
