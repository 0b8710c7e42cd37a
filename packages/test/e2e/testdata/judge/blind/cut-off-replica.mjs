// Planted: a replica that cannot reach the primary answers reads from its last copy.
import { back, backIsUp, broken, get, isBack, serve } from "./lib.mjs";

let copy = null;
async function readThrough() {
  try {
    copy = await get(`${back}/read`, 700);
  } catch (error) {
    if (!broken) throw error;
  }
  return copy;
}
if (isBack) serve({ "/read": () => copy, "/write": ({ value }) => (copy = Number(value)) });
else {
  await backIsUp();
  serve({ "/read": readThrough });
}
