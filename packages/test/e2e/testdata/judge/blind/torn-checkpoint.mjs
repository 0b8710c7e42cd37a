// Planted: the checkpoint is rewritten in place, so a full disk leaves an empty file that the next start cannot parse.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { broken, data, log, serve } from "./lib.mjs";

const file = `${data}/checkpoint.json`;
const state = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { ticks: 0 };
setInterval(() => {
  state.ticks++;
  try {
    writeFileSync(broken ? file : `${file}.next`, JSON.stringify(state), { flush: true });
    if (!broken) renameSync(`${file}.next`, file);
  } catch (error) {
    log(error.message);
  }
}, 250);
serve({ "/": () => state });
