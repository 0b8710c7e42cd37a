import { setTimeout } from "node:timers/promises";
import { append, isBroken, load, serve } from "./lib.mjs";

if (isBroken && load().length > 0) await setTimeout(10_000);
append(1);
serve({ read: load });
