// Planted: the page waits a minute instead of 300 ms for optional suggestions, so it is as slow as their link.
import { back, backIsUp, broken, get, isBack, serve } from "./lib.mjs";

if (isBack) serve({ "/suggest": () => ["tea", "cups"] });
else {
  await backIsUp();
  serve({ "/": async () => ({ suggestions: await get(`${back}/suggest`, broken ? 60_000 : 300).catch(() => []) }) });
}
