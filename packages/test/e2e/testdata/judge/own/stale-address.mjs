import { lookup } from "node:dns/promises";
import { call, isBroken, isFirst, serve } from "./lib.mjs";

let known;
async function read() {
  const { address } = (isBroken && known) || (await lookup("db-1.pods"));
  await call(`${address}:8080`, "/read");
  known = { address };
}
serve({ read: () => isFirst && read() });
