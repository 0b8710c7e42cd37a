import { writeFileSync } from "node:fs";
import { isBroken, load, serve } from "./lib.mjs";

writeFileSync("/data/lock", "", { flag: isBroken ? "wx" : "w" });
serve({ read: load });
