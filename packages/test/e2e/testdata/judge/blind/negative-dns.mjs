// Planted: a replica remembers a failed DNS lookup forever and stays Ready, so it is a dead endpoint of the Service.
import { lookup } from "node:dns/promises";
import { back, backIsUp, broken, get, isBack, refuse, serve } from "./lib.mjs";

const target = new URL(back);
let unknownUntil = 0;
async function page() {
  if (performance.now() < unknownUntil) throw refuse(502);
  const { address } = await lookup(target.hostname, 4).catch((error) => {
    unknownUntil = broken ? Infinity : performance.now() + 100;
    throw error;
  });
  return get(`http://${address}:${target.port}/ready`, 2500);
}
if (!isBack) await backIsUp();
serve(isBack ? {} : { "/": page });
