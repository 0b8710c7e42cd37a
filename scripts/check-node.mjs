// Import this first: it stops a script on a Node.js that is too old.
import { readFileSync } from "node:fs";
import { requireNode } from "./node-version.cjs";

requireNode(JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8")).engines.node);
