// Planted: the liveness endpoint depends on the backend, so a stalled backend gets a healthy frontend restarted.
import { back, broken, get, isBack, serve } from "./lib.mjs";

let contacted = false;
const askBack = async (ms) => (contacted = await get(`${back}/ready`, ms));
serve(isBack ? {} : { "/": () => askBack(2000), "/live": () => (broken && contacted ? askBack(500) : true) });
