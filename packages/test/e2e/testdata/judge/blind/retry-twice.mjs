// Planted: the gateway gives each retry a new idempotency key, so a lost response repeats the increment.
import { back, backIsUp, broken, get, isBack, serve } from "./lib.mjs";

if (isBack) {
  const keys = new Set();
  serve({ "/read": () => keys.size, "/add": ({ key }) => keys.add(key).size });
} else {
  await backIsUp();
  const attempt = (id, n) => get(`${back}/add?key=${id}-${broken ? n : 0}`, 1200);
  serve({ "/read": () => get(`${back}/read`, 2000), "/add": ({ id }) => attempt(id, 0).catch(() => attempt(id, 1)) });
}
