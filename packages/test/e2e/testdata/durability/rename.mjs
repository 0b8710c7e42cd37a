// Keeps each set in one file, which it replaces by a rename. The broken variant calls no fsync.
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { isBroken, serve } from "./lib.mjs";

/** @type {(path: string) => number[]} */
const load = (path) => (existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean).map(Number) : []);

/** @param {string} path */
function sync(path) {
  if (isBroken) return;
  const file = openSync(path);
  fsyncSync(file);
  closeSync(file);
}

/** @type {(value: number, name: string) => void} */
function add(value, name) {
  writeFileSync("/data/next", [...load(`/data/${name}`), value].join("\n"));
  sync("/data/next");
  renameSync("/data/next", `/data/${name}`);
  sync("/data");
}

serve({ add, read: (_, name) => load(`/data/${name}`) });
