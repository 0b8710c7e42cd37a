// Planted: a failed backend call does not return its slot to the pool, so the pool runs dry for good.
import { back, backIsUp, broken, get, isBack, refuse, serve } from "./lib.mjs";

let free = 4;
async function query() {
  if (free === 0) throw refuse(503);
  free--;
  const rows = await get(`${back}/rows`, 500).catch((error) => {
    if (!broken) free++;
    throw error;
  });
  free++;
  return rows;
}
if (!isBack) await backIsUp();
serve(isBack ? { "/rows": () => ({ rows: 3 }) } : { "/": query });
